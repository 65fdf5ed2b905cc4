"""One real run of a series, as a process of its own. It takes the settings as JSON."""

import json
import socket
import subprocess
import sys

import grpc

from ...experiment import Json
from ...faults import inject
from ...history import Clock, Operation
from ...lab import Lab, handle_interruptions, interrupt_once, wait_for
from ...load import Load, in_background, results
from ...measure import take_turn
from ...products.product import Product, Session, numbered

PORT = 20071
CLIENT = "client"
VICTIM = "server-0"
MOST_CALLS = 4000


class Channel(Product):
    errors = (grpc.RpcError,)

    def node_names(self) -> list[str]:
        return [*numbered("server", self.settings["servers"]), CLIENT]

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        return self.spawn_program(node, "grpc_server", f"{self.lab.address[node]}:{PORT}", node)

    def set_up(self) -> None:
        servers = [node for node in self.nodes if node != CLIENT]
        for node in servers:
            self.start(node)
        for node in servers:
            wait_for(lambda node=node: socket.create_connection((self.lab.address[node], PORT))).close()

        # The threads of gRPC stay on the machine on which they were started.
        self.lab.enter(CLIENT)
        target = "ipv4:" + ",".join(f"{self.lab.address[node]}:{PORT}" for node in servers)
        options = {"grpc.enable_http_proxy": 0, "grpc.lb_policy_name": "round_robin", **self.settings["options"]}
        self.channel = grpc.insecure_channel(target, list(options.items()))
        self.stub = self.channel.unary_unary("/rig/name")

        for node in servers:
            wait_for(lambda node=node: self.stub(b"", timeout=5).decode() == node, self.errors)

    def session(self, client: str) -> Session:
        return lambda _operation: self.stub(b"", timeout=self.settings["timeout"]).decode()


def duration(settings: Json) -> int:
    return settings["before"] + settings["seconds"] + settings["after"]


def measure(channel: Channel) -> Json:
    settings = channel.settings
    count = duration(settings) * settings["rate"]
    assert count <= MOST_CALLS, "the load has to stay small"
    arrivals = [Operation(CLIENT, "read", due=(number + 0.5) / settings["rate"]) for number in range(count)]

    window = {"at": f"{settings['before']}s", "for": f"{settings['seconds']}s"}
    faults = {"cut": {"partition": {"groups": [[VICTIM], "rest"], **window}}, "pause": {"pause": {"where": [VICTIM], **window}}}

    clock = Clock()
    load = Load(channel, clock)
    fault = in_background(inject, 0, faults[settings["fault"]], channel, clock)
    fault_end, _ = results([fault, in_background(load.send, CLIENT, arrivals)])
    return {**figures(arrivals, settings["before"], fault_end), "late_start_p99": round(load.lateness(99), 4)}


def figures(calls: list[Operation], fault_start: float, fault_end: float) -> dict[str, float | None]:
    """A time is `None` if no call failed, or if the server did not answer again within the run."""
    during = [call for call in calls if fault_start <= call.invoked < fault_end]
    failures = [call.invoked - fault_start for call in calls if not call.is_answered]
    answers = [call.completed - fault_end for call in calls if call.value == VICTIM and call.completed >= fault_end]
    return {
        "failed": round(100 * sum(not call.is_answered for call in during) / len(during), 1),
        "last_failure": round(max(failures), 2) if failures else None,
        "answers_again": round(min(answers), 2) if answers else None,
    }


def main(settings: Json) -> None:
    handle_interruptions(interrupt_once)
    channel = Channel({"duration": f"{duration(settings)}s"}, settings)
    with Lab(channel.nodes) as channel.lab:
        channel.set_up()
        take_turn(lambda: measure(channel))


if __name__ == "__main__":
    try:
        main(json.loads(sys.argv[1]))
    except KeyboardInterrupt:
        sys.exit(130)
