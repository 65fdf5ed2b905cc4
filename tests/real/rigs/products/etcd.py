"""A cluster of etcd with one register. The setting `flags` goes to every member, and the member `follower` does not lead at first.

An append puts a key of its own, whose version then says how often etcd has applied it.
"""

import base64
import random
import subprocess
import time

from ..experiment import Json, seconds, share
from ..history import Clock, Operation, RefusedError
from ..lab import Lab, wait_for
from ..programs.etcd_client import encoded, post
from .product import Ending, Product, Session, doubled, numbered


def spawn_member(lab: Lab, node: str, members: list[str], flags: list[str]) -> subprocess.Popen[bytes]:
    peer, client = (f"http://{lab.address[node]}:{port}" for port in (2380, 2379))
    cluster = ",".join(f"{member}=http://{lab.address[member]}:2380" for member in members)
    urls = [f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}"]
    urls += [f"--listen-client-urls={client}", f"--advertise-client-urls={client}"]
    return lab.spawn(node, "etcd", f"--name={node}", f"--initial-cluster={cluster}", *urls, *flags)


def wait_for_members(lab: Lab, members: list[str]) -> None:
    wait_for(lambda: all(post(lab.address[member], "kv/range", {"key": encoded("k")}, 1) for member in members))


class Etcd(Product):
    packages = ("etcd-server",)
    # TCP would repair a lost packet, so the client discards that share of the replies itself, for the whole run.
    own_faults = ("loss",)

    def node_names(self) -> list[str]:
        return numbered("db", self.scenario["services"]["db"]["raft"]["replicas"])

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        return spawn_member(self.lab, node, self.nodes, self.settings.get("flags", []))

    def set_up(self) -> None:
        for node in self.nodes:
            self.start(node)
        wait_for_members(self.lab, self.nodes)
        if (leader := self.leader()) == self.settings.get("follower"):
            other = next(node for node in self.nodes if node != leader)
            target = post(self.lab.address[other], "maintenance/status", {})["header"]["member_id"]
            post(self.lab.address[leader], "maintenance/transfer-leadership", {"targetID": target})

    def leader(self) -> str:
        def leads(node: str) -> bool:
            status = post(self.lab.address[node], "maintenance/status", {})
            return status.get("leader") == status["header"]["member_id"]

        return next(node for node in self.nodes if self.processes[node].poll() is None and leads(node))

    def session(self, client: str) -> Session:
        """Stays with a member until a request fails, and then takes the next."""
        members = random.sample(self.nodes, len(self.nodes))

        def perform(operation: Operation) -> Json:
            if operation.function == "enqueue":
                return self.append(operation.value, members[0], self.scenario["clients"][client])
            path, value = ("kv/range", {}) if operation.function == "read" else ("kv/put", {"value": encoded(operation.value)})
            try:
                answer = post(self.lab.address[members[0]], path, {"key": encoded("k"), **value}, self.timeout(client))
            except OSError as error:
                members.append(members.pop(0))
                if isinstance(error, ConnectionRefusedError):
                    raise RefusedError from error
                raise
            return next((int(base64.b64decode(pair["value"])) for pair in answer.get("kvs", [])), None)

        return perform

    def append(self, element: int, member: str, client: Json) -> None:
        """Sends a put until its reply is not lost."""
        for _ in range(client["attempts"]):
            post(self.lab.address[member], "kv/put", {"key": encoded(f"e{element}")})
            if random.random() >= share(self.scenario["faults"][0]["loss"]["share"]):
                return
            time.sleep(seconds(client["attempt_timeout"]))
        raise TimeoutError

    def finish(self, operations: list[Operation], clock: Clock) -> Ending:
        if all(it.function != "enqueue" for it in operations):
            return {}, []
        elements = post(self.lab.address[self.leader()], "kv/range", {"key": encoded("e"), "range_end": encoded("f")})
        return {"doubled": doubled(int(it["version"]) for it in elements["kvs"])}, []
