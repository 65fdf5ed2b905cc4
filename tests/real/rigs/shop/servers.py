"""The programs of the shop, each on a machine of its own."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
from importlib.metadata import version
from pathlib import Path

import psycopg2

from ..experiment import Json
from ..history import Operation
from ..lab import NETWORK, command, wait_for
from ..products.http import PORT, request
from ..products.product import Product, Session, postgresql_program
from .experiment import CLIENT, NODES

PROGRAMS = Path(__file__).resolve().parent.parent / "programs"
PORTS = {"db": 5432, "redis": 6379}
THREADS = 8
CLIENT_TIMEOUT = 5
SLOW_STATEMENT = 2


class Shop(Product):
    """Its settings are those of a repair."""

    def node_names(self) -> list[str]:
        return ["db", "redis", "pay", *NODES["app"], "proxy"]

    def versions(self) -> dict[str, str]:
        postgresql = Path(postgresql_program("postgres")[-1]).parent.parent.name
        packages = ("nginx", f"postgresql-{postgresql}", "redis-server")
        libraries = ("gunicorn", "SQLAlchemy", "psycopg2-binary", "redis")
        return {
            **{name: command("dpkg-query", "-W", "-f", "${Version}", name) for name in packages},
            **{name: version(name) for name in libraries},
        }

    def set_up(self) -> None:
        shutil.chown(self.lab.folder, "postgres")
        command(*postgresql_program("initdb"), "-N", "-A", "trust", "db", cwd=self.lab.folder)
        (self.lab.folder / "db" / "pg_hba.conf").write_text(f"host all all {NETWORK} trust\n")
        (self.lab.folder / "paid").touch()

        for node in self.nodes:
            self.start(node)
        for node in self.nodes:
            self.wait_until_ready(node)

        self.query("create table slowness as select 0::float seconds")
        self.query("create table products (id int); create table orders (id text)")

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        address = self.lab.address[node]
        if node == "db":
            # SIGKILL would leave shared memory behind.
            return self.lab.spawn(node, *postgresql_program("postgres"), "-D", node, "-h", address, "-k", "", stop=signal.SIGQUIT)
        if node == "redis":
            return self.lab.spawn(node, "redis-server", "--bind", address, "--protected-mode", "no")
        if node == "pay":
            return self.spawn_program(node, "payments", address, PORT)
        if node == "proxy":
            return self.spawn_nginx(node)
        return self.spawn_gunicorn(node)

    def spawn_gunicorn(self, node: str) -> subprocess.Popen[bytes]:
        addresses = self.lab.address
        shop = {"node": node, "db": addresses["db"], "redis": addresses["redis"], "pay": f"{addresses['pay']}:{PORT}"}

        # Gunicorn keeps a control socket in its home.
        home = self.lab.folder / node
        home.mkdir(exist_ok=True)
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(home),
            "PYTHONDONTWRITEBYTECODE": "1",
            "SHOP": json.dumps({**shop, "repair": self.settings}),
        }

        options = ["--preload", "--threads", str(THREADS), "--bind", f"{addresses[node]}:{PORT}", "--pythonpath", str(PROGRAMS)]
        return self.lab.spawn(node, sys.executable, "-m", "gunicorn", *options, "storefront:application", env=environment)

    def spawn_nginx(self, node: str) -> subprocess.Popen[bytes]:
        lines = ["daemon off; pid nginx.pid; events { worker_connections 768; }", "http { access_log off;"]
        lines += [f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")]
        lines += ["upstream app {", *(f"server {self.lab.address[it]}:{PORT};" for it in NODES["app"]), "}"]
        lines += [f"server {{ listen {self.lab.address[node]}:{PORT}; location / {{ proxy_pass http://app; }} }} }}"]

        path = self.lab.folder / "nginx.conf"
        path.write_text("\n".join(lines) + "\n")
        return self.lab.spawn(node, "nginx", "-p", str(self.lab.folder), "-e", "stderr", "-c", str(path))

    def wait_until_ready(self, node: str) -> None:
        def is_ready() -> bool:
            if self.processes[node].poll() is not None:
                raise RuntimeError(f"{node} has exited:\n{self.lab.log(node).read_text()}")
            socket.create_connection((self.lab.address[node], PORTS.get(node, PORT)), 1).close()
            return node != "db" or bool(self.query("select 1"))

        wait_for(is_ready, (OSError, psycopg2.OperationalError))

    def send_signal(self, node: str, sent: signal.Signals) -> None:
        """Signals a program and its children. The parent comes first, so that a stopped parent cannot fork unnoticed."""
        parent = self.processes[node]
        parent.send_signal(sent)
        for pid in set(self.lab.pids(node)) - {parent.pid}:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, sent)

    def kill(self, node: str) -> None:
        """PostgreSQL gets an immediate shutdown, which a crash recovery follows."""
        if node == "db":
            self.processes[node].send_signal(signal.SIGQUIT)
        else:
            self.send_signal(node, signal.SIGKILL)
        self.processes[node].wait()

    def switch(self, node: str, fault: str, *, is_on: bool) -> None:
        """Starts or ends a fault that a program carries out by itself."""
        flag = self.lab.folder / f"{node}.{fault}"
        if node == "db":
            self.query(f"update slowness set seconds = {SLOW_STATEMENT if is_on else 0}")
        elif is_on:
            flag.touch()
        else:
            flag.unlink()

    def query(self, statement: str) -> list[Json]:
        """Runs a statement, and returns the first column of its result."""
        with contextlib.closing(psycopg2.connect(host=self.lab.address["db"], user="postgres", connect_timeout=5)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statement)
            return [row[0] for row in cursor] if cursor.description else []

    def session(self, client: str) -> Session:
        assert client == CLIENT

        def perform(operation: Operation) -> None:
            method = "POST" if operation.function == "checkout" else "GET"
            request(self.lab.address["proxy"], f"{method} /{operation.function}/{operation.key}/{operation.value}", CLIENT_TIMEOUT)

        return perform

    def payments(self) -> dict[str, int]:
        paid = (self.lab.folder / "paid").read_text().split()
        orders = self.query("select id from orders")
        return {"payments": len(paid), "payments_without_order": len(set(paid) - set(orders))}
