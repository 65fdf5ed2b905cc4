"""The clock of a run, and the operations of its clients."""

import json
import time
from dataclasses import dataclass
from pathlib import Path

from .experiment import Json


class Clock:
    """Seconds from the start of the load. All processes of a machine share the monotonic clock."""

    def __init__(self) -> None:
        self.zero = time.monotonic()

    def now(self) -> float:
        return time.monotonic() - self.zero

    def sleep_until(self, instant: float) -> None:
        time.sleep(max(0.0, instant - self.now()))


class RefusedError(Exception):
    """The operation certainly had no effect."""


@dataclass
class Operation:
    client: str
    # As in Jepsen: `read`, `write`, `add`, `enqueue` and so on.
    function: str
    value: Json = None
    key: int | None = None
    due: float = 0.0
    invoked: float = 0.0
    completed: float = 0.0
    # `ok`, `fail`, or `info` if its effect is unknown.
    outcome: str = "info"

    @property
    def is_answered(self) -> bool:
        return self.outcome == "ok"


def write_history(path: Path, operations: list[Operation]) -> None:
    """Writes Jepsen's events as JSON. Each operation takes the first process that is idle and has had no unknown outcome."""
    events: list[tuple[float, Json]] = []
    busy_until: list[float] = []
    for operation in sorted(operations, key=lambda it: it.invoked):
        idle = (number for number, until in enumerate(busy_until) if until < operation.invoked)
        process = next(idle, len(busy_until))
        busy_until[process : process + 1] = [float("inf") if operation.outcome == "info" else operation.completed]
        asked = None if operation.function in ("read", "dequeue", "acquire") else operation.value
        key = {} if operation.key is None else {"key": operation.key}
        for at, kind, value in ((operation.invoked, "invoke", asked), (operation.completed, operation.outcome, operation.value)):
            event = {"process": process, "type": kind, "f": operation.function, **key, "value": value, "time": round(at * 1e9)}
            events.append((at, event))
    events.sort(key=lambda pair: pair[0])
    path.write_text("".join(json.dumps(event, separators=(",", ":")) + "\n" for _, event in events))
