"""The loop of a client: one line of JSON in, one out, in any order."""

import json
import sys
import threading
from collections.abc import Callable
from typing import Any

Fields = dict[str, Any]


def serve(ask: Callable[[Fields, float], Fields]) -> None:
    """Calls `ask` with each request and its timeout in seconds, on a thread of its own."""
    lock = threading.Lock()

    def answer(request: Fields) -> None:
        try:
            reply = ask(request, request["timeout_ns"] / 1e9)
        except Exception as error:  # noqa: BLE001
            # The request may have taken effect.
            reply = {"outcome": "info", "reason": repr(error)}
        with lock:
            print(json.dumps({"id": request["id"], **reply}), flush=True)

    for line in sys.stdin:
        threading.Thread(target=answer, args=[json.loads(line)]).start()
