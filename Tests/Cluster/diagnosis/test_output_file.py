"""Tests `--output-file`."""

import os
import threading

import pytest

from harness.commands import run

pytestmark = [pytest.mark.ci, pytest.mark.control_plane()]


@pytest.mark.parametrize("command", ["gather", "convert --only-data -f legacy.yaml"])
def test_output_file_that_is_not_a_regular_file_is_written_in_place(shared_control_plane, control_plane, tmp_path, command):
    (tmp_path / "legacy.yaml").write_text("address-pools: [{name: a, protocol: layer2, addresses: [192.0.2.0/24]}]")
    fifo, link, target = tmp_path / "fifo", tmp_path / "link", tmp_path / "target"
    os.mkfifo(fifo)
    received = []
    reader = threading.Thread(target=lambda: received.append(fifo.read_bytes()), daemon=True)
    reader.start()
    run(f"metallb {command} --output-file fifo", cwd=tmp_path)
    assert fifo.is_fifo()
    reader.join(10)
    assert b"metallb" in received[0]

    target.write_text("old" * 100_000)
    link.symlink_to(target)
    run(f"metallb {command} --output-file link", cwd=tmp_path)
    assert link.is_symlink()
    assert b"metallb" in target.read_bytes() and b"oldold" not in target.read_bytes()
