#!/usr/bin/env python3
"""A broadcast that repeats each message until all neighbours have confirmed it."""

import json
import sys
import threading
import time
from typing import Any

lock = threading.Lock()
me = ""
known: set[int] = set()
unconfirmed: dict[str, set[int]] = {}


def send(dest: str, body: dict[str, Any]) -> None:
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def learn(messages: set[int], source: str) -> None:
    for neighbour, pending in unconfirmed.items():
        if neighbour != source:
            pending |= messages - known
    known.update(messages)


def gossip() -> None:
    while True:
        time.sleep(0.5)
        with lock:
            for neighbour, pending in unconfirmed.items():
                if pending:
                    send(neighbour, {"type": "gossip", "messages": sorted(pending)})


threading.Thread(target=gossip, daemon=True).start()
for line in sys.stdin:
    message = json.loads(line)
    source, body = message["src"], message["body"]
    answer = {"type": f"{body['type']}_ok", "in_reply_to": body.get("msg_id")}
    with lock:
        match body["type"]:
            case "init":
                me = body["node_id"]
            case "topology":
                unconfirmed.update({neighbour: set() for neighbour in body["topology"][me]})
            case "broadcast":
                learn({body["message"]}, source)
            case "read":
                answer["messages"] = sorted(known)
            case "gossip":
                learn(set(body["messages"]), source)
                answer["messages"] = body["messages"]
            case "gossip_ok":
                unconfirmed[source] -= set(body["messages"])
                continue
        send(source, answer)
