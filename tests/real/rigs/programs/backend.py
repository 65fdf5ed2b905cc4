"""An HTTP server with some workers and one waiting line: `backend.py ADDRESS SETTINGS`, where the settings are JSON.

A worker sleeps for an exponential time, so the server needs almost no processor. `/health` takes a worker for no time.
It prints the path of each write that it accepts.
"""

import contextlib
import heapq
import json
import random
import selectors
import socket
import sys
import time
from collections import deque
from dataclasses import dataclass


@dataclass(frozen=True)
class Settings:
    workers: int
    mean_seconds: float
    # The shares of the requests that get the status 500 on arrival, and after their work.
    errors_on_arrival: float
    errors_after_work: float
    # Whether it drops a request whose connection has closed, instead of working on it.
    skips_abandoned: bool


def receive(connection: socket.socket) -> bytes | None:
    """Returns `None` if nothing has arrived, and no bytes if the connection has closed."""
    try:
        return connection.recv(999, socket.MSG_DONTWAIT)
    except BlockingIOError:
        return None
    except OSError:
        return b""


def answer(connection: socket.socket, *, is_error: bool = False) -> None:
    with connection, contextlib.suppress(OSError):
        connection.send(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % (500 if is_error else 200))


def serve(listener: socket.socket, settings: Settings) -> None:
    selector = selectors.DefaultSelector()
    selector.register(listener, selectors.EVENT_READ)
    line: deque[tuple[socket.socket, bool]] = deque()
    busy: list[tuple[float, int, socket.socket]] = []
    while True:
        # The selector rounds its timeout up to a millisecond, which would add half of one to each request.
        for key, _ in selector.select(busy[0][0] - time.monotonic() - 0.0005 if busy else None):
            if key.fileobj is listener:
                connection = listener.accept()[0]
                selector.register(connection, selectors.EVENT_READ, connection)
                continue
            selector.unregister(connection := key.data)
            request = receive(connection)
            is_probe = b"/health" in (request or b"")
            if not request or (not is_probe and random.random() < settings.errors_on_arrival):
                answer(connection, is_error=True)
                continue
            if request.startswith((b"PUT", b"POST")):
                print(request.split()[1].decode(), flush=True)
            line.append((connection, is_probe))
        while busy and busy[0][0] <= time.monotonic() + 0.0005:
            answer(heapq.heappop(busy)[2], is_error=random.random() < settings.errors_after_work)
        while line and len(busy) < settings.workers:
            connection, is_probe = line.popleft()
            if is_probe or (settings.skips_abandoned and receive(connection) == b""):
                answer(connection)
            else:
                end = time.monotonic() + random.expovariate(1 / settings.mean_seconds)
                heapq.heappush(busy, (end, connection.fileno(), connection))


serve(socket.create_server((sys.argv[1], 8080), backlog=4096), Settings(**json.loads(sys.argv[2])))
