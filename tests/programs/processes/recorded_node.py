"""Produces real input for synod-log."""

import socket
import subprocess
import time
from pathlib import Path

from tool_case import BIN


def record_node(folder: Path) -> None:
    """Run a one-node cluster until it serves; leaves `data` and `trace.txt` in the folder."""
    with socket.socket() as clients, socket.socket() as peers:
        for reserved in (clients, peers):  # bound but not listening, so only the server can share the port
            reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reserved.bind(("127.0.0.1", 0))
        command = [str(BIN / "synod-server"), "--id", "1", "--data", "data", "--trace", "trace.txt"]
        command += ["--listen", f"127.0.0.1:{clients.getsockname()[1]}"]
        command += ["--peers", f"1=127.0.0.1:{peers.getsockname()[1]}"]
        with subprocess.Popen(command, cwd=folder, stderr=subprocess.DEVNULL) as server:
            try:
                deadline = time.monotonic() + 120
                while not accepts_write(clients.getsockname()):
                    if server.poll() is not None or time.monotonic() > deadline:
                        raise RuntimeError(f"{command} did not start")
                    time.sleep(0.05)
            finally:
                server.terminate()


def accepts_write(address: tuple[str, int]) -> bool:
    try:
        with socket.create_connection(address, timeout=30) as connection:
            connection.sendall(b"*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n")
            return connection.recv(1) == b":"
    except OSError:
        return False
