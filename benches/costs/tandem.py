"""The system of benches/calls/tandem.json in SimPy, for benches/large.py. Its argument is the number of requests."""

import random
import sys
from collections.abc import Iterator

import simpy

RATE = 100.0
MEAN_WORK = (0.008, 0.005, 0.007)


def simulate(requests: int) -> list[float]:
    """Returns the latency of each request, in seconds."""
    draws = random.Random(1)
    environment = simpy.Environment()
    stations = [(simpy.Resource(environment), 1 / mean) for mean in MEAN_WORK]
    latencies: list[float] = []

    def request() -> Iterator[simpy.Event]:
        start = environment.now
        for core, rate in stations:
            with core.request() as turn:
                yield turn
                yield environment.timeout(draws.expovariate(rate))
        latencies.append(environment.now - start)

    def arrivals() -> Iterator[simpy.Event]:
        for _ in range(requests):
            yield environment.timeout(draws.expovariate(RATE))
            environment.process(request())

    environment.process(arrivals())
    environment.run()
    return latencies


if __name__ == "__main__":
    found = simulate(int(sys.argv[1]))
    mean_latency = sum(found) / len(found)
    expected = sum(1 / (1 / work - RATE) for work in MEAN_WORK)
    if abs(mean_latency / expected - 1) >= 0.1:
        # The exit code 1 would count as a verdict.
        print(f"a mean latency of {mean_latency} s is that of another system", file=sys.stderr)
        sys.exit(2)
