"""A WSGI application whose requests sleep for the seconds in their path. `/0` serves as its health check."""

import time
from collections.abc import Callable


def application(environment: dict[str, str], respond: Callable[[str, list[tuple[str, str]]], object]) -> list[bytes]:
    time.sleep(float(environment["PATH_INFO"][1:]))
    respond("200 OK", [("Content-Length", "0")])
    return []
