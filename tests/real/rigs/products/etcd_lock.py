"""A lease of etcd that guards a set in Redis. Settings: `ttl` in seconds, and `mode`, which is `plain` or `fenced`."""

import json
import socket
import subprocess

import redis

from ..history import Clock, Operation, RefusedError
from ..lab import wait_for
from .etcd import spawn_member, wait_for_members
from .product import Ending, Product, Session, numbered, with_final_read

LOCKS, STORE, HOLDERS = numbered("locks", 3), "db-0", numbered("api", 2)


class EtcdLock(Product):
    packages = ("etcd-server", "redis-server")

    def node_names(self) -> list[str]:
        return [*LOCKS, STORE, *HOLDERS]

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        address = self.lab.address
        if node in LOCKS:
            return spawn_member(self.lab, node, LOCKS, [])
        if node == STORE:
            return self.lab.spawn(node, "redis-server", "--bind", address[node], "--protected-mode", "no")
        addresses = address[node], address[LOCKS[0]], address[STORE]
        return self.spawn_program(node, "lock_holder", *addresses, self.settings["ttl"], self.settings["mode"])

    def set_up(self) -> None:
        for node in self.nodes:
            self.start(node)
        wait_for_members(self.lab, LOCKS)
        for node in HOLDERS:
            wait_for(lambda node=node: socket.create_connection((self.lab.address[node], 8080))).close()

    def session(self, client: str) -> Session:
        def perform(operation: Operation) -> None:
            address = self.lab.address[self.scenario["clients"][client]["prefer"]]
            with socket.create_connection((address, 8080), self.timeout(client)) as connection:
                connection.sendall(b"%d" % operation.value)
                if connection.recv(10) != b"ok":
                    raise RefusedError

        return perform

    def finish(self, operations: list[Operation], clock: Clock) -> Ending:
        store = redis.Redis(self.lab.address[STORE])
        figures, further = with_final_read(operations, clock, lambda: json.loads(store.get("set")))
        for node in HOLDERS:
            for function, token, *times, outcome in map(json.loads, self.lab.log(node).read_text().splitlines()):
                invoked, completed = (time - clock.zero for time in times)
                further.append(Operation(node, function, token, None, invoked, invoked, completed, outcome))
        return figures, further
