"""Gunicorn with the setting `flags`. The rig probes and restarts it by the liveness probe of the scenario, in place of a kubelet."""

import os
import signal
import subprocess
import sys

from ..experiment import FOLDER, seconds
from ..history import Clock, Operation
from ..lab import wait_for
from .http import PORT, request
from .product import Ending, Product, Session

SERVER = "app-0"


class Gunicorn(Product):
    packages = ("gunicorn",)
    restarts = 0

    def node_names(self) -> list[str]:
        self.app = self.scenario["services"]["app"]
        return [SERVER]

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        flags = [f"--bind={self.lab.address[node]}:{PORT}", f"--pythonpath={FOLDER / 'rigs' / 'programs'}", *self.settings["flags"]]
        return self.lab.spawn(node, sys.executable, "-m", "gunicorn", *flags, "application:application")

    def kill(self, node: str) -> None:
        """Kills the workers too, which are in the process group of their master."""
        os.killpg(self.processes[node].pid, signal.SIGKILL)
        self.processes[node].wait()

    def passes_probe(self, timeout: float) -> bool:
        try:
            request(self.lab.address[SERVER], "GET /0", timeout)
        except OSError:
            return False
        return True

    def set_up(self) -> None:
        self.start(SERVER)
        wait_for(lambda: self.passes_probe(1))

    def session(self, client: str) -> Session:
        work = seconds(self.app["handler"]["steps"][0]["wait"])
        return lambda _: request(self.lab.address[SERVER], f"GET /{work}", self.timeout(client))

    def operate(self, clock: Clock) -> None:
        probe = self.app["handler"]["health"]["liveness"]
        failures = 0
        while (began := clock.now()) < seconds(self.scenario["duration"]):
            failures = 0 if self.passes_probe(seconds(probe["timeout"])) else failures + 1
            if failures < probe["failure_threshold"]:
                clock.sleep_until(began + seconds(probe["period"]))
                continue

            self.kill(SERVER)
            self.restarts += 1
            failures = 0
            clock.sleep_until(clock.now() + seconds(self.app["host"]["restart_after"]))
            self.set_up()

    def finish(self, operations: list[Operation], clock: Clock) -> Ending:
        return {"restarts": self.restarts}, []
