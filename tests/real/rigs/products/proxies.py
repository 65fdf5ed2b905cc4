"""HAProxy and nginx in front of the rigs' own servers, which follow the service `app` of the scenario.

Settings: `config` has lines of HAProxy's `listen` section or of nginx's `location`, `server` the options of each server, and `http` lines
of nginx's `http` block.
"""

import json
import random
import socket
import subprocess
import time

from ..experiment import Json, seconds, share
from ..history import Operation
from ..lab import wait_for
from .product import Product, Session, numbered

PROXY = "proxy-0"
PORT = 8080


class Proxy(Product):
    # They must last for the whole run.
    own_faults = ("errors", "slow")

    def node_names(self) -> list[str]:
        self.servers = numbered("app", self.scenario["services"]["app"]["handler"]["replicas"])
        return [*self.servers, PROXY]

    def fault(self, family: str, node: str) -> Json:
        faults = (fault[family] for fault in self.scenario.get("faults", []) if family in fault)
        return next((it for it in faults if "all" in it["where"] or node in it["where"]), {})

    def spawn_server(self, node: str) -> subprocess.Popen[bytes]:
        app = self.scenario["services"]["app"]
        work, *further_steps = app["handler"]["steps"]
        settings = {
            "workers": app["host"]["cores"],
            "mean_seconds": seconds(work["work"]["exponential"]["mean"]) * self.fault("slow", node).get("cpu", 1),
            "errors_on_arrival": share(self.fault("errors", node).get("share", "0%")),
            "errors_after_work": sum(share(step["chance"]["share"]) for step in further_steps),
            "skips_abandoned": app["handler"]["deadlines"] == "propagate",
        }
        return self.spawn_program(node, "backend", self.lab.address[node], json.dumps(settings))

    def set_up(self) -> None:
        for node in self.nodes:
            if node == PROXY:
                # The first fault has to meet the health checks at any phase.
                time.sleep(3 * random.random())
            self.start(node)
            wait_for(lambda node=node: socket.create_connection((self.lab.address[node], PORT))).close()

    def configuration(self, lines: list[str]) -> str:
        (path := self.lab.folder / "proxy.conf").write_text("\n".join(lines) + "\n")
        return str(path)

    def session(self, client: str) -> Session:
        def perform(_: Operation) -> None:
            with socket.create_connection((self.lab.address[PROXY], PORT), self.timeout(client)) as connection:
                connection.sendall(b"GET / HTTP/1.1\r\nHost: proxy\r\nConnection: close\r\n\r\n")
                if connection.recv(999)[9:12] != b"200":
                    raise ConnectionError

        return perform


class HaProxy(Proxy):
    packages = ("haproxy",)

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        if node != PROXY:
            return self.spawn_server(node)
        lines = ["global", "nbthread 1", "maxconn 2000", "listen app", "mode http", f"bind {self.lab.address[node]}:{PORT}"]
        lines += ["timeout connect 1s", "timeout client 30s", *self.settings["config"]]
        lines += [f"server {it} {self.lab.address[it]}:{PORT} {self.settings.get('server', '')}" for it in self.servers]
        return self.lab.spawn(node, "haproxy", "-db", "-f", self.configuration(lines))


class Nginx(Proxy):
    packages = ("nginx",)

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        if node != PROXY:
            return self.spawn_server(node)
        servers = [f"server {self.lab.address[it]}:{PORT} {self.settings.get('server', '')};" for it in self.servers]
        lines = ["daemon off; master_process off; pid nginx.pid; events { worker_connections 2000; }", "http { access_log off;"]
        lines += [f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")]
        lines += [*self.settings.get("http", []), "upstream app {", *servers, "}"]
        lines += [f"server {{ listen {self.lab.address[node]}:{PORT}; location / {{ proxy_pass http://app;"]
        lines += [*self.settings["config"], "} } }"]
        return self.lab.spawn(node, "nginx", "-p", str(self.lab.folder), "-e", "stderr", "-c", self.configuration(lines))
