"""A consumer of RabbitMQ that works on one message at a time: `consumer.py BROKER PREFETCH_COUNT WORK_SECONDS`.

It prints `received` when a message arrives in its buffer, and `stored` when its work begins, each with the message and the time.
"""

import sys
import time
from collections import deque
from typing import Any

import pika


def main(broker: str, prefetch_count: str, work_seconds: str) -> None:
    connection = pika.BlockingConnection(pika.ConnectionParameters(broker))
    channel, buffer = connection.channel(), deque[tuple[int, int]]()

    def receive(_channel: Any, delivery: Any, _properties: Any, body: bytes) -> None:
        print("received", int(body), time.monotonic(), flush=True)
        buffer.append((delivery.delivery_tag, int(body)))

    channel.basic_qos(prefetch_count=int(prefetch_count))
    channel.basic_consume("inbox", receive)
    while True:
        connection.process_data_events(0 if buffer else None)
        if buffer:
            tag, message = buffer.popleft()
            print("stored", message, time.monotonic(), flush=True)
            connection.sleep(float(work_seconds))
            channel.basic_ack(tag)


main(*sys.argv[1:])
