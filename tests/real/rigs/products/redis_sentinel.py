"""Redis servers with Sentinels. The settings `server` and `sentinel` are lines of `redis.conf` and `sentinel.conf`."""

import random
import subprocess
import time

import redis

from ..history import Clock, Operation, RefusedError
from ..lab import wait_for
from .product import Ending, Product, Session, numbered, with_final_read

SENTINEL_PORT = 26379

# The timeout of a question to one Sentinel, after which the client asks the next.
SENTINEL_TIMEOUT = 0.1


class RedisSentinel(Product):
    packages = ("redis-server",)
    errors = (redis.RedisError,)

    def node_names(self) -> list[str]:
        store = self.scenario["services"]["db"]["primary_replica"]
        nodes = numbered("db", store["replicas"] + store["failover"]["witnesses"])
        self.servers, self.sentinels = nodes[: store["replicas"]], nodes[store["replicas"] :]
        return nodes

    def sentinel(self, node: str) -> redis.Redis:
        return connect(self.lab.address[node], SENTINEL_PORT, SENTINEL_TIMEOUT)

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        return self.lab.spawn(node, "redis-server" if node in self.servers else "redis-sentinel", f"{node}.conf")

    def configure_and_start(self, node: str, lines: list[str]) -> None:
        lines = [f"bind {self.lab.address[node]}", "protected-mode no", *lines]
        (self.lab.folder / f"{node}.conf").write_text("\n".join(lines) + "\n")
        self.start(node)

    def set_up(self) -> None:
        first = self.lab.address[self.servers[0]]
        for node in self.servers:
            role = [] if node == self.servers[0] else [f"replicaof {first} 6379"]
            self.configure_and_start(node, [f"dbfilename {node}.rdb", *role, *self.settings.get("server", [])])
        wait_for(lambda: str(connect(first).info("replication")).count("'online'") == len(self.servers) - 1, self.errors)
        for node in self.sentinels:
            monitor = f"sentinel monitor db {first} 6379 {len(self.sentinels) // 2 + 1}"
            self.configure_and_start(node, [monitor, *self.settings["sentinel"]])
            # Real Sentinels did not start at one instant.
            time.sleep(random.random())

        def knows_all(node: str) -> bool:
            state = self.sentinel(node).sentinel_master("db")
            return (state["num-slaves"], state["num-other-sentinels"]) == (len(self.servers) - 1, len(self.sentinels) - 1)

        wait_for(lambda: all(map(knows_all, self.sentinels)), self.errors)

    def primary(self, sentinels: list[str]) -> str:
        """Asks the Sentinels in turn for the primary's address. The one that answers stays first in the list."""
        for _ in sentinels:
            try:
                return self.sentinel(sentinels[0]).execute_command("SENTINEL", "get-master-addr-by-name", "db")[0]
            except redis.RedisError:
                sentinels.append(sentinels.pop(0))
        raise RefusedError

    def session(self, client: str) -> Session:
        """Keeps its connection until an error, and then asks the Sentinels again."""
        sentinels = list(self.sentinels)
        kept: list[redis.Redis] = []

        def perform(operation: Operation) -> None:
            server = kept.pop() if kept else connect(self.primary(sentinels), timeout=self.timeout(client))
            try:
                server.sadd("set", operation.value)
            except redis.ResponseError as error:
                raise RefusedError from error
            kept.append(server)

        return perform

    def finish(self, operations: list[Operation], clock: Clock) -> Ending:
        server = connect(self.primary(self.sentinels[::-1]))
        return with_final_read(operations, clock, lambda: [int(element) for element in server.smembers("set")])


def connect(address: str, port: int = 6379, timeout: float = 1.0) -> redis.Redis:
    return redis.Redis(address, port, socket_timeout=timeout, socket_connect_timeout=timeout, decode_responses=True)
