"""RabbitMQ with a durable queue and its consumers. The setting `prefetch_count` goes to each consumer."""

import os
import subprocess
from collections import Counter
from typing import Any

import pika

from ..experiment import seconds
from ..history import Clock, Operation
from ..lab import wait_for
from .product import Ending, Product, Session, doubled, numbered

BROKER = "inbox-0"


class RabbitMq(Product):
    packages = ("rabbitmq-server",)
    errors = (OSError, pika.exceptions.AMQPError)

    def node_names(self) -> list[str]:
        self.handler = self.scenario["services"]["workers"]["handler"]
        self.consumers = numbered("workers", self.handler["replicas"])
        return [BROKER, *self.consumers]

    def channel(self) -> Any:
        return pika.BlockingConnection(pika.ConnectionParameters(self.lab.address[BROKER])).channel()

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        if node != BROKER:
            work = seconds(self.handler["steps"][-1]["wait"])
            return self.spawn_program(node, "consumer", self.lab.address[BROKER], self.settings["prefetch_count"], work)
        folder = str(self.lab.folder)
        (self.lab.folder / "rabbitmq.conf").write_text("loopback_users = none\n")
        variables = {
            "NODENAME": "broker@localhost",
            "MNESIA_BASE": folder,
            "LOG_BASE": folder,
            "CONFIG_FILE": f"{folder}/rabbitmq.conf",
            "ENABLED_PLUGINS_FILE": f"{folder}/plugins",
            # Idle schedulers would keep the processor busy.
            "SERVER_ADDITIONAL_ERL_ARGS": "+sbwt none +sbwtdcpu none +sbwtdio none",
        }
        env = {"PATH": os.environ["PATH"], "HOME": folder, "LANG": "C.UTF-8"}
        env |= {f"RABBITMQ_{name}": value for name, value in variables.items()}
        return self.lab.spawn(node, "/usr/lib/rabbitmq/bin/rabbitmq-server", env=env)

    def set_up(self) -> None:
        self.start(BROKER)
        channel = wait_for(self.channel, self.errors)
        channel.queue_declare("inbox", durable=True)
        for node in self.consumers:
            self.start(node)
        wait_for(lambda: channel.queue_declare("inbox", passive=True).method.consumer_count == len(self.consumers))
        channel.connection.close()

    def session(self, client: str) -> Session:
        channel = self.channel()
        channel.confirm_delivery()
        persistent = pika.BasicProperties(delivery_mode=2)
        return lambda operation: channel.basic_publish("", "inbox", str(operation.value), persistent)

    def finish(self, operations: list[Operation], clock: Clock) -> Ending:
        """A message waits from its confirmation until its last delivery. The work of a consumer counts as a dequeue."""
        confirmed = {it.value: it.completed for it in operations if it.is_answered}
        in_queue, at_consumer, dequeues = [0.0], [0.0], []
        for node in self.consumers:
            received: dict[int, float] = {}
            for event, message, time in map(str.split, self.lab.log(node).read_text().splitlines()):
                at, value = float(time) - clock.zero, int(message)
                if event == "stored":
                    dequeues.append(Operation(node, "dequeue", value, None, at, at, at, "ok"))
                    at_consumer.append(at - received[value])
                else:
                    received[value] = at
                    in_queue.append(at - confirmed.get(value, at))

        stored = Counter(it.value for it in dequeues)
        figures = {"waited of inbox": max(in_queue), "waited of workers": max(at_consumer)}
        return figures | {"lost_writes": len(confirmed.keys() - stored.keys()), "doubled": doubled(stored.values())}, dequeues
