"""The shop's payment service: `payments.py ADDRESS PORT`. A payment takes 200 ms, and is recorded in the file `paid`."""

import asyncio
import contextlib
import sys
from pathlib import Path

WORK = 0.2
# While the file `pay.slow` exists, the answer follows the payment after this many seconds.
SLOW = 2


def record(payment: str) -> None:
    with Path("paid").open("a") as paid:
        print(payment, file=paid)


def is_slow() -> bool:
    return Path("pay.slow").exists()


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
        head = await reader.readuntil(b"\r\n\r\n")
        await asyncio.sleep(WORK)
        record(head.split()[1].decode().removeprefix("/"))

        if is_slow():
            await asyncio.sleep(SLOW)
        writer.write(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")


async def main(address: str, port: str) -> None:
    server = await asyncio.start_server(serve, address, int(port), backlog=2048)
    await server.serve_forever()


asyncio.run(main(*sys.argv[1:]))
