"""A small server around an embedded store of lists, and its client."""

import json
import socket
from collections.abc import Callable

from lines import Fields

ADDRESS = ("127.0.0.1", 7000)


def listen(append: Callable[[int, int], None], read: Callable[[int], list[int]]) -> None:
    """Answers one request at a time. An error of the store ends the server, so that it recovers."""
    server = socket.create_server(ADDRESS)
    while True:
        with server.accept()[0] as connection:
            if not (line := connection.makefile().readline()):
                continue
            request = json.loads(line)
            if request["operation"] == "append":
                append(request["key"], request["element"])
                reply: Fields = {"outcome": "ok"}
            else:
                reply = {"outcome": "ok", "found": read(request["key"])}
            connection.sendall(json.dumps(reply).encode())


def ask(request: Fields, timeout: float) -> Fields:
    with socket.create_connection(ADDRESS, timeout) as connection:
        connection.sendall(json.dumps(request).encode() + b"\n")
        return json.load(connection.makefile())
