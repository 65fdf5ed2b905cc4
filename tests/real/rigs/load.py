"""Sends the load of a scenario's clients to a real system."""

import itertools
import queue
import random
import threading
from collections.abc import Iterable, Iterator
from concurrent.futures import Future, wait

from .experiment import Json, seconds
from .history import Clock, Operation, RefusedError
from .products.product import Product, Session

# The function in a history of each kind of operation in a scenario.
FUNCTIONS = {"read": "read", "write": "write", "insert": "add", "append": "enqueue"}

# The bound on the load: a client with this many open operations ends the run.
MOST_OPEN = 1_000


class Load:
    def __init__(self, product: Product, clock: Clock) -> None:
        self.product, self.clock = product, clock
        self.duration = seconds(product.scenario["duration"])
        self.operations: list[Operation] = []
        self.values = itertools.count(1)

    def run_client(self, name: str) -> None:
        """Sends the operations of a client from its machine, and waits for their ends."""
        self.product.lab.enter(name)
        client = self.product.scenario["clients"][name]
        ((pattern, settings),) = client["arrivals"].items()
        if pattern == "closed":
            think = seconds(settings["think"])
            threads = [started(self.run_session, name, client, think) for _ in range(settings["sessions"])]
        else:
            rate = float(settings.removesuffix("/s"))
            threads = self.run_open_loop(name, self.arrivals(name, client, rate, is_poisson=pattern == "poisson"))
        for thread in threads:
            thread.join()

    def run_session(self, name: str, client: Json, think: float) -> None:
        session, due = self.product.session(name), think * random.random()
        while due < self.duration:
            self.clock.sleep_until(due)
            self.perform(session, self.draw(name, client, due))
            due = self.clock.now() + think

    def arrivals(self, name: str, client: Json, rate: float, *, is_poisson: bool) -> Iterator[Operation]:
        due = 0.0
        while (due := due + (random.expovariate(rate) if is_poisson else 1 / rate)) < self.duration:
            yield self.draw(name, client, due)

    def run_open_loop(self, name: str, arrivals: Iterable[Operation]) -> list[threading.Thread]:
        idle: queue.LifoQueue[Session] = queue.LifoQueue()

        def perform(operation: Operation) -> None:
            try:
                session = idle.get_nowait()
            except queue.Empty:
                session = self.product.session(name)
            self.perform(session, operation)
            idle.put(session)

        threads: list[threading.Thread] = []
        for operation in arrivals:
            self.clock.sleep_until(operation.due)
            threads = [thread for thread in threads if thread.is_alive()]
            if len(threads) >= MOST_OPEN:
                raise RuntimeError(f"the client {name} has {MOST_OPEN} open operations")
            threads.append(started(perform, operation))
        return threads

    def draw(self, name: str, client: Json, due: float) -> Operation:
        (kind,) = random.choices(list(client["operations"]), list(client["operations"].values()))
        key = random.randrange(client["keys"]["uniform"]["count"]) if "keys" in client else None
        return Operation(name, FUNCTIONS[kind], None if kind == "read" else next(self.values), key, due)

    def perform(self, session: Session, operation: Operation) -> None:
        operation.invoked = self.clock.now()
        is_read = operation.function == "read"
        try:
            result = session(operation)
            operation.outcome, operation.value = "ok", result if is_read else operation.value
        except RefusedError:
            operation.outcome = "fail"
        except self.product.errors:
            operation.outcome = "fail" if is_read else "info"
        operation.completed = self.clock.now()
        self.operations.append(operation)

    def send(self, name: str, arrivals: Iterable[Operation]) -> None:
        """Sends the given operations from a client's machine when they are due, and waits for their ends."""
        self.product.lab.enter(name)
        for thread in self.run_open_loop(name, arrivals):
            thread.join()

    def lateness(self, percentile: int) -> float:
        """Returns a percentile of the seconds by which operations were sent too late."""
        delays = sorted(it.invoked - it.due for it in self.operations)
        return delays[min(len(delays) * percentile // 100, len(delays) - 1)]


def started(function: Json, *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def in_background(function: Json, *arguments: object) -> Future[Json]:
    """Runs a function in a thread that does not delay the exit after an interruption."""
    future: Future[Json] = Future()

    def run() -> None:
        try:
            future.set_result(function(*arguments))
        except Exception as error:  # noqa: BLE001 - the main thread raises it
            future.set_exception(error)

    started(run)
    return future


def results(futures: list[Future[Json]]) -> list[Json]:
    # Another thread may take a signal, and Python handles it only when this one wakes up.
    while wait(futures, timeout=0.2).not_done:
        pass
    return [future.result() for future in futures]
