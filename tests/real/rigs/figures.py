"""The figures of a real run, by the definitions in docs/reference/figures.md. A time that never ends is `None`."""

import bisect
import math
from dataclasses import dataclass

from .history import Operation


@dataclass(frozen=True)
class Record:
    """What a real run leaves."""

    # The operations of the clients.
    operations: list[Operation]
    warm_up: float
    duration: float
    # The end of the last fault.
    healed: float
    # The figures that only the product can measure.
    own: dict[str, float]


def figure(record: Record, description: str) -> float | None:
    name, _, subject = description.partition(" of ")
    if (own := record.own.get(description, record.own.get(name))) is not None:
        return own
    is_of_client = any(it.client == subject for it in record.operations)
    operations = [it for it in record.operations if it.client == subject or not is_of_client]
    measured = [it for it in operations if it.due >= record.warm_up]
    if name == "availability":
        return sum(it.is_answered for it in measured) / len(measured)
    if name.startswith("answered_latency_p"):
        latencies = sorted(it.completed - it.due for it in measured if it.is_answered)
        return latencies[math.ceil(len(latencies) * int(name.removeprefix("answered_latency_p")) / 100) - 1]
    if name in ("longest_outage", "longest_write_outage"):
        return longest_outage([it for it in measured if name == "longest_outage" or it.function != "read"], record)
    if name == "recovered_after":
        # Answers before the faults take far less than a second here.
        harmed = [it for it in operations if not it.is_answered or it.due <= min(record.healed, it.completed - 1)]
        last = max((it.completed for it in harmed), default=0.0)
        return None if last > record.duration - 1 else max(0.0, last - record.healed)
    if name == "stale_share":
        return stale_share(operations)
    raise ValueError(f"the rigs cannot measure {name}")


def longest_outage(operations: list[Operation], record: Record) -> float:
    """Each operation waits from its due time until the next answer to anyone, and then from each further answer while it is open."""
    answers = sorted(it.completed for it in operations if it.is_answered)
    answers.append(max(*answers[-1:], min(record.duration, max(it.completed for it in operations)), 0.0))
    longest = 0.0
    for operation in operations:
        since = operation.due
        for answer in answers[bisect.bisect_right(answers, since) :]:
            longest, since = max(longest, answer - since), answer
            if answer >= operation.completed:
                break
    return longest


def stale_share(operations: list[Operation]) -> float:
    """The share of the reads that missed an acknowledged write, among those that had one to see. Values grow with time."""
    writes = [it for it in operations if it.function == "write" and it.is_answered]
    judged = []
    for read in (it for it in operations if it.function == "read" and it.is_answered):
        earlier = [it.value for it in writes if it.key == read.key and it.completed < read.invoked]
        if earlier:
            judged.append((read.value or 0) < max(earlier))
    return sum(judged) / len(judged)
