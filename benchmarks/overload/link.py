# SPDX-License-Identifier: BSL-1.0
"""Forwards loopback connections at a limited rate and with a delay, in each direction of each connection.

usage: link.py BYTES_PER_SECOND ONE_WAY_SECONDS PORT:TARGET_PORT...
"""

import asyncio
import sys
import time
from contextlib import suppress
from functools import partial

PIECE_BYTES = 8192
BYTES_PER_SECOND, ONE_WAY_SECONDS = map(float, sys.argv[1:3])


async def carry(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    in_flight: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def deliver() -> None:
        while True:
            due, piece = await in_flight.get()
            await asyncio.sleep(due - time.monotonic())
            target.write(piece)

    delivery = asyncio.create_task(deliver())
    free_at = 0.0
    with suppress(OSError):
        while piece := await source.read(PIECE_BYTES):
            free_at = max(free_at, time.monotonic()) + len(piece) / BYTES_PER_SECOND
            in_flight.put_nowait((free_at + ONE_WAY_SECONDS, piece))
            await asyncio.sleep(free_at - time.monotonic() - 0.02)  # early, so that a late timer loses no capacity
    delivery.cancel()
    target.close()


async def connect(port: int, near_in: asyncio.StreamReader, near_out: asyncio.StreamWriter) -> None:
    try:
        far_in, far_out = await asyncio.open_connection("127.0.0.1", port)
    except OSError:
        near_out.close()
        return
    await asyncio.gather(carry(near_in, far_out), carry(far_in, near_out))


async def main() -> None:
    pairs = [tuple(map(int, pair.split(":"))) for pair in sys.argv[3:]]
    servers = [await asyncio.start_server(partial(connect, target), "127.0.0.1", port) for port, target in pairs]
    await asyncio.gather(*(server.serve_forever() for server in servers))


if __name__ == "__main__":
    asyncio.run(main())
