"""The experiments of `tests/real/shop/experiments.json`, and their load."""

import itertools
import json
import random
from collections.abc import Iterator
from dataclasses import dataclass, fields

from ..experiment import FOLDER, Json
from ..history import Operation

SHOP = FOLDER / "shop"
CLIENT = "users"
ENDPOINTS = ("home", "product", "orders", "checkout")
KEYS = 20
FAULT_START = 17
LONGEST_RUN = 600

# `arrivals.json` has the milliseconds of a Poisson process of 16 requests a second. A longer run repeats it after these seconds.
ARRIVALS_PERIOD = 152

NODES = {"pay": ["pay"], "redis": ["redis"], "db": ["db"], "app": ["app-0", "app-1"], "replica": ["app-0"]}
TARGETS = {"hang": list(NODES), "down": list(NODES), "cut": list(NODES), "slow": ["pay", "db"], "resets": ["app", "replica"]}

# The settings that each repair passes to `programs/storefront.py`.
REPAIRS: dict[str, Json] = {
    "pay-bulkhead": {"bulkhead": {"pay": 4}},
    "pay-timeout": {"pay_timeout": 0.7},
    "cache-timeout": {"cache_timeout": 1},
    "cache-timeout-no-retry": {"cache_timeout": 1, "cache_no_retry": True},
}


@dataclass(frozen=True)
class Experiment:
    fault: str
    target: str
    seconds: int
    # The seconds for which the load continues after the fault.
    after: int = 60
    repair: str | None = None

    def __post_init__(self) -> None:
        if self.fault not in TARGETS:
            raise ValueError(f"the fault {self.fault!r} is none of: {', '.join(TARGETS)}")
        if self.target not in TARGETS[self.fault]:
            raise ValueError(f"the target of {self.fault!r} must be one of: {', '.join(TARGETS[self.fault])}")
        if self.repair is not None and self.repair not in REPAIRS:
            raise ValueError(f"the repair {self.repair!r} is none of: {', '.join(REPAIRS)}")
        if not all(isinstance(it, int) and it > 0 for it in (self.seconds, self.after)):
            raise ValueError("`seconds` and `after` must be positive whole numbers")
        if self.duration > LONGEST_RUN:
            raise ValueError(f"the run takes {self.duration} s; the limit is {LONGEST_RUN} s")

    @property
    def duration(self) -> int:
        return FAULT_START + self.seconds + self.after


def entries() -> dict[str, Json]:
    return json.loads((SHOP / "experiments.json").read_text())


def parse(entry: Json) -> Experiment:
    """Ignores the keys that only the model needs."""
    return Experiment(**{field.name: entry[field.name] for field in fields(Experiment) if field.name in entry})


def arrivals(duration: int) -> Iterator[Operation]:
    """Yields the same requests in every run. The function of each is its endpoint, and the value is its number."""
    times = json.loads((SHOP / "arrivals.json").read_text())
    period = sorted((milliseconds / 1000, endpoint) for endpoint in ENDPOINTS for milliseconds in times[endpoint])
    keys = random.Random(0)

    for number, (offset, endpoint) in enumerate(itertools.cycle(period)):
        due = number // len(period) * ARRIVALS_PERIOD + offset
        if due >= duration:
            return
        yield Operation(CLIENT, endpoint, number, keys.randrange(KEYS), due)
