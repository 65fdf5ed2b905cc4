"""Machines as network namespaces on one bridge, and the processes on them."""

import contextlib
import ctypes
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, Self, TypeVar

T = TypeVar("T")

# The machine from which the rig sets the programs up. No fault cuts it off.
CONTROL = "control"
BRIDGE = "bridge"
NETWORK = "10.77.0.0/24"


def command(*words: str, **options: Any) -> str:
    return subprocess.run(words, check=True, text=True, capture_output=True, **options).stdout


def handle_interruptions(handler: Any) -> None:
    for interruption in (signal.SIGINT, signal.SIGTERM):
        signal.signal(interruption, handler)


def interrupt_once(*_: object) -> None:
    """A signal handler. After Ctrl-C a run also gets SIGTERM from its parent, which must not interrupt its cleanup."""
    handle_interruptions(lambda *_: None)
    raise KeyboardInterrupt


class Lab:
    """Within `with`, the calling thread is on the machine `CONTROL`. At the end all processes, namespaces and files are gone."""

    def __init__(self, machines: Iterable[str]) -> None:
        self.address = {machine: f"10.77.0.{number}" for number, machine in enumerate([CONTROL, *machines], 1)}
        self.folder = Path()
        self.namespaces: list[str] = []
        self.processes: list[tuple[subprocess.Popen[bytes], signal.Signals]] = []

    def namespace(self, machine: str) -> str:
        return f"partita-{os.getpid()}-{machine}"

    def __enter__(self) -> Self:
        # The files are in memory, so that the speed of this machine's disk does not matter.
        self.folder = Path(tempfile.mkdtemp(prefix="partita-", dir="/dev/shm"))
        try:
            self.folder.chmod(0o755)
            for machine in [BRIDGE, *self.address]:
                self.namespaces.append(self.namespace(machine))
                command("ip", "netns", "add", self.namespace(machine))
            ports = [
                f"link add name port{number} master br0 up type veth peer name eth0 netns {self.namespace(machine)}"
                for number, machine in enumerate(self.address)
            ]
            self.configure(BRIDGE, ["link add name br0 up type bridge", *ports])
            for machine, address in self.address.items():
                self.configure(machine, [f"addr add {address}/24 dev eth0", "link set eth0 up", "link set lo up"])
            self.enter(CONTROL)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        handle_interruptions(lambda *_: None)
        for process, stop in self.processes:
            process.send_signal(stop)
        for process, _stop in self.processes:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(10)
        for namespace in self.namespaces:
            with contextlib.suppress(subprocess.CalledProcessError):
                # Only the processes of this lab and their children are in its namespaces.
                for pid in {int(word) for word in command("ip", "netns", "pids", namespace).split()} - {os.getpid()}:
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)
                command("ip", "netns", "del", namespace)
        shutil.rmtree(self.folder, ignore_errors=True)

    def pids(self, machine: str) -> list[int]:
        """Returns the processes on a machine. They are all programs of this lab, or children of those."""
        return [int(word) for word in command("ip", "netns", "pids", self.namespace(machine)).split()]

    def configure(self, machine: str, lines: list[str]) -> None:
        command("ip", "-n", self.namespace(machine), "-batch", "-", input="\n".join(lines) + "\n")

    def enter(self, machine: str) -> None:
        """Moves the calling thread to a machine. The threads that it starts are there too."""
        with open(f"/run/netns/{self.namespace(machine)}") as file:
            if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
                raise OSError(ctypes.get_errno(), f"cannot enter the namespace of {machine}")

    def log(self, machine: str) -> Path:
        return self.folder / f"{machine}.log"

    def spawn(
        self, machine: str, *words: str, stop: signal.Signals = signal.SIGKILL, env: dict[str, str] | None = None
    ) -> subprocess.Popen[bytes]:
        with self.log(machine).open("a") as log:
            words = ("ip", "netns", "exec", self.namespace(machine), *words)
            process = subprocess.Popen(
                words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder, env=env, start_new_session=True
            )
        self.processes.append((process, stop))
        return process

    def cut(self, name: str, sides: list[list[str]]) -> None:
        """Lets the packets between the sides vanish at the bridge."""
        sets = ["{ " + ", ".join(self.address[machine] for machine in side) + " }" for side in sides]
        rules = "; ".join(f"ip saddr {one} ip daddr {other} drop" for one in sets for other in sets if one != other)
        self.filter(f"table bridge {name} {{ chain cut {{ type filter hook forward priority 0; {rules}; }}; }}")

    def heal(self, name: str) -> None:
        self.filter(f"delete table bridge {name}")

    def filter(self, script: str) -> None:
        command("ip", "netns", "exec", self.namespace(BRIDGE), "nft", "-f", "-", input=script + "\n")


def wait_for(condition: Callable[[], T | None], errors: type[Exception] | tuple[type[Exception], ...] = OSError) -> T:
    """Returns the first true result of a condition that may raise these errors while a program starts."""
    deadline, last = time.monotonic() + 180, None
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except errors as error:
            last = error
        time.sleep(0.1)
    raise TimeoutError(f"a program has not become ready: {last}")
