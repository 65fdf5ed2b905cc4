"""What the load and the faults need of a real system."""

import abc
import signal
import subprocess
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

from ..experiment import Json, seconds
from ..history import Clock, Operation
from ..lab import Lab, command

# Performs an operation, and returns the value that it has read.
Session = Callable[[Operation], Json]

# The figures that only the product can measure, and the operations that are no part of the load.
Ending = tuple[dict[str, float], list[Operation]]


class Product(abc.ABC):
    """A real system. Each of its nodes has the name that the scenario gives it, and a machine of its own."""

    lab: Lab
    # The Debian packages whose versions are recorded.
    packages: tuple[str, ...]
    # The errors of its client after which the effect of a write is unknown.
    errors: tuple[type[Exception], ...] = (OSError,)
    # The families of faults that it carries out by itself.
    own_faults: tuple[str, ...] = ()

    def __init__(self, scenario: Json, settings: Json) -> None:
        self.scenario, self.settings = scenario, settings
        self.nodes = self.node_names()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    @abc.abstractmethod
    def node_names(self) -> list[str]: ...

    @abc.abstractmethod
    def spawn(self, node: str) -> subprocess.Popen[bytes]: ...

    @abc.abstractmethod
    def set_up(self) -> None:
        """Starts all nodes, and waits until they serve."""

    @abc.abstractmethod
    def session(self, client: str) -> Session: ...

    def start(self, node: str) -> None:
        self.processes[node] = self.spawn(node)

    def kill(self, node: str) -> None:
        self.processes[node].kill()
        self.processes[node].wait()

    def send_signal(self, node: str, sent: signal.Signals) -> None:
        self.processes[node].send_signal(sent)

    def leader(self) -> str:
        raise ValueError(f"{type(self).__name__} has no leader")

    def operate(self, clock: Clock) -> None:
        """Does what an operator would do during the load."""

    def finish(self, operations: list[Operation], clock: Clock) -> Ending:
        return {}, []

    def timeout(self, client: str) -> float:
        return seconds(self.scenario["clients"][client].get("timeout", "1s"))

    def version(self) -> str:
        return ", ".join(command("dpkg-query", "-W", "-f", "${Package} ${Version}", name) for name in self.packages)

    def spawn_program(self, node: str, program: str, *arguments: object) -> subprocess.Popen[bytes]:
        """Starts one of the rigs' own `programs`."""
        path = Path(__file__).resolve().parent.parent / "programs" / f"{program}.py"
        return self.lab.spawn(node, sys.executable, str(path), *map(str, arguments))


def postgresql_program(name: str) -> list[str]:
    newest = max(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"))
    return ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", str(newest)]


def numbered(service: str, count: int) -> list[str]:
    return [f"{service}-{number}" for number in range(count)]


def doubled(applications: Iterable[int]) -> int:
    """Counts the writes that were applied more than once, given how often each was applied."""
    return sum(times > 1 for times in applications)


def with_final_read(operations: list[Operation], clock: Clock, read: Callable[[], list[int]]) -> Ending:
    """Reads the set at the end, and counts the acknowledged elements that it lacks."""
    invoked, elements = clock.now(), sorted(read())
    acknowledged = {it.value for it in operations if it.function == "add" and it.is_answered}
    final = Operation("final", "read", elements, None, invoked, invoked, clock.now(), "ok")
    return {"lost_writes": len(acknowledged - set(elements))}, [final]
