"""The only polling loop of the suite."""

import logging
import time
from collections.abc import Callable, Iterable
from typing import Literal, TypeVar

T = TypeVar("T")
ExceptionTypes = tuple[type[Exception], ...]


def wait_until(
    condition: Callable[[], T | Literal[False] | None],
    description: str,
    timeout: float = 120,
    interval: float = 0.1,
    tolerating: type[Exception] | ExceptionTypes = (),
) -> T:
    """Calls `condition` until it returns a true value, and returns that value.

    Raises AssertionError after `timeout` seconds. The exception types in `tolerating` count as false, and the last one is reported.
    """
    __tracebackhide__ = True
    logging.info("waiting until %s", description)
    deadline = time.monotonic() + timeout
    while True:
        detail = ""
        try:
            if value := condition():
                return value
        except tolerating as error:
            detail = f": {error}"
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out after {timeout} s waiting until {description}{detail}")
        time.sleep(interval)


def wait_until_empty(
    find: Callable[[], Iterable[object]], description: str, timeout: float = 120, tolerating: ExceptionTypes = ()
) -> None:
    """Calls `find` until it returns no elements. A timeout reports the remaining ones."""
    __tracebackhide__ = True

    def is_empty():
        if found := sorted(map(str, find())):
            raise AssertionError("\n".join(found))
        return True

    wait_until(is_empty, description, timeout, 0.25, (AssertionError, *tolerating))


def seconds_until(condition: Callable[[], object], description: str, timeout: float = 120) -> float:
    """Returns how long it took until the condition held."""
    start = time.monotonic()
    wait_until(condition, description, timeout, interval=0.02)
    seconds = time.monotonic() - start
    logging.info("%s after %.2f s", description, seconds)
    return seconds
