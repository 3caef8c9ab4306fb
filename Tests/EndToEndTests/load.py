#!/usr/bin/env python3
"""load.py ADDRESS STREAMS PATH: keeps streams open and opens 20 connections a second, and prints what became of them as JSON, one line
every half a second."""
import asyncio
import json
import resource
import sys
import time

ADDRESS = sys.argv[1]
STREAMS, PER_SECOND, LIMIT = int(sys.argv[2]), 20, 5
counts = {"streams": 0, "broken": 0, "silence": 0.0, "fetches": 0, "failed": 0, "slowest": 0.0}


async def stream(number):
    await asyncio.sleep(number / 250)  # Connecting simultaneously would overflow the server's listen backlog.
    reader, writer = await asyncio.open_connection(ADDRESS, 80)
    writer.write(b"GET %s HTTP/1.1\r\nHost: load\r\n\r\n" % sys.argv[3].encode())
    counts["streams"] += 1
    last = time.monotonic()
    try:
        while await asyncio.wait_for(reader.read(4096), 30):
            now = time.monotonic()
            counts["silence"] = max(counts["silence"], round(now - last, 2))
            last = now
    except (OSError, asyncio.TimeoutError):
        pass
    counts["broken"] += 1


async def exchange():
    reader, writer = await asyncio.open_connection(ADDRESS, 80)
    writer.write(b"GET / HTTP/1.1\r\nHost: load\r\nConnection: close\r\n\r\n")
    answer = await reader.read()
    writer.close()
    return b"pod " in answer


async def fetch():
    begin = time.monotonic()
    try:
        is_answered = await asyncio.wait_for(exchange(), LIMIT)
    except (OSError, asyncio.TimeoutError):
        is_answered = False
    counts["fetches"] += 1
    counts["failed"] += not is_answered
    counts["slowest"] = max(counts["slowest"], round(time.monotonic() - begin, 2))


async def main():
    tasks = {asyncio.create_task(stream(number)) for number in range(STREAMS)}
    for number in range(1 << 30):
        task = asyncio.create_task(fetch())
        tasks.add(task)
        task.add_done_callback(tasks.discard)
        await asyncio.sleep(1 / PER_SECOND)
        if number % 10 == 9:
            print(json.dumps(counts), flush=True)


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
asyncio.run(main())
