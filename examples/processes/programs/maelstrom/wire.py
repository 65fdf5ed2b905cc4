"""Maelstrom's messages as datagrams, which a partition drops for good."""

import itertools
import json
import os
import socket
import struct
from collections.abc import Iterator
from typing import Any

Message = dict[str, Any]
Address = tuple[str, int]

NODE_PORT = 7000
CLIENT_PORT = 7001
CHECK_PORT = 7002

# A longer message is split. Each piece has the number of its message, its own number, and their count.
PIECE_BYTES = 60_000
HEADER = struct.Struct("!QII")
MOST_UNFINISHED = 100


class Port:
    def __init__(self, number: int) -> None:
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        self.socket.bind(("0.0.0.0", number))
        self.numbers = itertools.count(int.from_bytes(os.urandom(4)))

    def send(self, message: Message, address: Address) -> None:
        data = json.dumps(message).encode()
        pieces = [data[start : start + PIECE_BYTES] for start in range(0, len(data), PIECE_BYTES)]
        number = next(self.numbers)
        for place, piece in enumerate(pieces):
            self.socket.sendto(HEADER.pack(number, place, len(pieces)) + piece, address)

    def messages(self) -> Iterator[tuple[bytes, Address]]:
        """Yields the JSON of each message that has arrived whole, with its sender."""
        unfinished: dict[tuple[Address, int], dict[int, bytes]] = {}
        while True:
            datagram, sender = self.socket.recvfrom(HEADER.size + PIECE_BYTES)
            number, place, count = HEADER.unpack_from(datagram)
            pieces = unfinished.setdefault((sender, number), {})
            pieces[place] = datagram[HEADER.size :]

            if len(pieces) == count:
                del unfinished[sender, number]
                yield b"".join(pieces[place] for place in range(count)), sender
            elif len(unfinished) > MOST_UNFINISHED:
                del unfinished[next(iter(unfinished))]
