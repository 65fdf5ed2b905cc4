"""Adds elements to a set in Redis under a lock of etcd: `lock_holder.py ADDRESS ETCD REDIS TTL plain|fenced`.

A request is a line with an element. It prints each operation on the lock as JSON.
"""

import json
import random
import socket
import sys
import time

import redis
from etcd_client import encoded, post

WORK_SECONDS = 0.1

# Reads the set, or writes it. A token other than 0 must be the highest so far.
ACCESS = """
if ARGV[1] ~= '0' then
  if tonumber(ARGV[1]) < tonumber(redis.call('get', 'fence') or 0) then return false end
  redis.call('set', 'fence', ARGV[1])
end
if ARGV[2] then redis.call('set', 'set', ARGV[2]) end
return redis.call('get', 'set') or '[]'
"""


def note(function: str, token: int, invoked: float, outcome: str) -> None:
    print(json.dumps([function, token, invoked, time.monotonic(), outcome]), flush=True)


def acquire(etcd: str, ttl: int) -> tuple[str, int]:
    """Polls until the lock is free, and returns the lease and the fencing token."""
    while True:
        invoked, lease = time.monotonic(), post(etcd, "lease/grant", {"TTL": ttl})["ID"]
        is_free = {"key": encoded("lock"), "target": "CREATE", "create_revision": 0}
        take = {"request_put": {"key": encoded("lock"), "lease": lease}}
        try:
            answer = post(etcd, "kv/txn", {"compare": [is_free], "success": [take]})
        except OSError:
            # The lease has ended during a pause.
            continue
        if answer.get("succeeded"):
            note("acquire", token := int(answer["header"]["revision"]), invoked, "ok")
            return lease, token
        time.sleep(random.uniform(0.01, 0.03))


def release(etcd: str, lease: str, token: int) -> None:
    invoked = time.monotonic()
    try:
        post(etcd, "lease/revoke", {"ID": lease})
    except OSError:
        note("release", token, invoked, "fail")
    else:
        note("release", token, invoked, "ok")


def main(address: str, etcd: str, store_address: str, ttl: str, mode: str) -> None:
    store, listener = redis.Redis(store_address), socket.create_server((address, 8080))
    while True:
        with listener.accept()[0] as connection:
            if not (request := connection.recv(100)):
                continue
            lease, token = acquire(etcd, int(ttl))
            fence = token if mode == "fenced" else 0
            old = store.eval(ACCESS, 0, fence)
            time.sleep(WORK_SECONDS)
            is_done = old and store.eval(ACCESS, 0, fence, json.dumps([*json.loads(old), int(request)]))
            connection.sendall(b"ok" if is_done else b"no")
            release(etcd, lease, token)


main(*sys.argv[1:])
