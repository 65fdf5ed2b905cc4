#!/usr/bin/python3 -Su
"""A node for each workload that keeps its data in a service. The setting `STORE` names that service, and `MISTAKE` may plant a bug."""

import itertools
import json
import os
import sys

STORE = os.environ.get("SETTING_STORE", "lin-kv")
MISTAKE = os.environ.get("SETTING_MISTAKE")
backlog = []
ids = itertools.count()
sent = 0


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}))


def call(**body):
    global sent
    sent += 1
    send(STORE, {**body, "msg_id": sent})
    while (message := json.loads(input()))["src"] != STORE:
        backlog.append(message)
    return message["body"]


def update(change):
    """Applies a function to the one stored value, and returns its result."""
    while True:
        old = call(type="read", key="root").get("value", {})
        new = json.loads(json.dumps(old))
        result = change(new)
        kind = "write" if MISTAKE == "blind-write" else "cas"
        if call(type=kind, key="root", value=new, to=new, create_if_not_exists=True, **{"from": old})["type"] != "error":
            return result


def apply(state, kind, key, value):
    if kind == "append":
        state[str(key)] = [*state.get(str(key), []), value]
    elif kind == "w":
        state[str(key)] = value
    elif kind == "add":
        state[key] = state.get(key, 0) + value * (2 if MISTAKE == "twice" else 1)
    return [kind, key, state.get(str(key)) if kind == "r" else value]


def answer(body):
    match body:
        case {"type": "txn"}:
            return {"txn": update(lambda state: [apply(state, *part) for part in body["txn"]])}
        case {"type": "generate"}:
            return {"id": [None if MISTAKE == "no-name" else me, next(ids)]}
        case {"type": "add"}:
            update(lambda state: apply(state, "add", "sum", body["delta"]))
        case {"key": _}:
            return call(**body)
        case {"type": "read"}:
            return {"value": call(type="read", key="root").get("value", {}).get("sum", 0)}
    return {}


while True:
    message = backlog.pop(0) if backlog else json.loads(sys.stdin.readline())
    body, me = message["body"], message["dest"]
    if MISTAKE == "chatter":
        print("starting up")
    send(message["src"], {"type": body["type"] + "_ok", **answer(body), "in_reply_to": body["msg_id"]})
