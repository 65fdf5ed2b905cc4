"""The system of benches/calls/tandem.json in SimPy. Its argument is the number of requests. It prints the seconds that the run took,
the peak memory in megabytes (on Linux), and the mean latency in seconds."""

import random
import resource
import sys
import time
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
    began = time.perf_counter()
    found = simulate(int(sys.argv[1]))
    seconds = time.perf_counter() - began
    print(seconds, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1000, sum(found) / len(found))
