"""The shop's WSGI application. Every library has its default settings, unless a repair changes them.

The variable `SHOP` holds JSON: the name of this `node`, the addresses of `db`, `redis` and `pay`, and the settings of the `repair`.
"""

import contextlib
import http.client
import json
import os
import random
import socket
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import redis
import sqlalchemy
from redis.backoff import NoBackoff
from redis.retry import Retry

SHOP = json.loads(os.environ["SHOP"])
REPAIR = SHOP["repair"]

WORK = 0.2
CACHE_SECONDS = 30
# While the file `NODE.resets` exists, this share of the connections is closed after the work, without an answer.
RESET_SHARE = 0.2


def cache_client() -> redis.Redis:
    options: dict[str, Any] = {}
    if "cache_timeout" in REPAIR:
        options["socket_timeout"] = options["socket_connect_timeout"] = REPAIR["cache_timeout"]
    if REPAIR.get("cache_no_retry"):
        options["retry"] = Retry(NoBackoff(), 0)
    return redis.Redis(SHOP["redis"], **options)


cache = cache_client()
engine = sqlalchemy.create_engine(f"postgresql+psycopg2://postgres@{SHOP['db']}/postgres")
bulkheads = {dependency: threading.Semaphore(size) for dependency, size in REPAIR.get("bulkhead", {}).items()}


@contextlib.contextmanager
def bulkhead(dependency: str) -> Iterator[None]:
    """Refuses a call at once if the dependency has a bulkhead that is full."""
    if dependency not in bulkheads:
        yield
        return

    if not bulkheads[dependency].acquire(blocking=False):
        raise RuntimeError("the bulkhead is full")
    try:
        yield
    finally:
        bulkheads[dependency].release()


def execute(statement: str, **parameters: str) -> None:
    """Runs a transaction. Every statement sleeps for the seconds in the table `slowness`, which are 0 without a fault."""
    with bulkhead("db"), engine.begin() as connection:
        connection.execute(sqlalchemy.text(statement), parameters)


def show_product(key: str) -> None:
    """Reads through the cache. If the cache fails, the database answers and the cache is not filled."""
    is_cache_up = True
    try:
        if cache.get(key):
            return
    except redis.RedisError:
        is_cache_up = False

    execute("select pg_sleep(seconds), (select count(*) from products) from slowness")
    if is_cache_up:
        with contextlib.suppress(redis.RedisError):
            cache.set(key, 1, ex=CACHE_SECONDS)


def check_out(order: str) -> None:
    connection = http.client.HTTPConnection(SHOP["pay"], timeout=REPAIR.get("pay_timeout"))
    with bulkhead("pay"), contextlib.closing(connection):
        connection.request("POST", f"/{order}")
        connection.getresponse().read()

    execute("insert into orders select :id from slowness, pg_sleep(seconds)", id=order)


def serve(endpoint: str, key: str, number: str) -> None:
    time.sleep(WORK)
    if endpoint == "product":
        show_product(key)
    elif endpoint == "orders":
        execute("select pg_sleep(seconds), (select count(*) from orders) from slowness")
    elif endpoint == "checkout":
        check_out(number)


def application(environment: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    status = "200 OK"
    try:
        serve(*environment["PATH_INFO"].split("/")[1:])
    except Exception as error:  # noqa: BLE001 - a framework answers every error with 500
        status = "500 Internal Server Error"
        print(environment["PATH_INFO"], type(error).__name__, flush=True)

    if Path(f"{SHOP['node']}.resets").exists() and random.random() < RESET_SHARE:
        environment["gunicorn.socket"].shutdown(socket.SHUT_RDWR)

    start_response(status, [("Content-Length", "0")])
    return []
