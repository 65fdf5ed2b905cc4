"""PostgreSQL with streaming standbys.

Settings: `primary` and `standby` are lines of `postgresql.conf`. With `promote_at` an operator promotes the most recent standby. With
`cancels` a client sends a cancel request when its time is over, instead of closing its connection. With `persistent` it keeps its
connection between requests.
"""

import select
import shutil
import signal
import subprocess
import threading

import psycopg

from ..experiment import Json, seconds
from ..history import Clock, Operation, RefusedError
from ..lab import NETWORK, command, wait_for
from .product import Ending, Product, Session, numbered, postgresql_program, with_final_read

PRIMARY = "db-0"


def statement(operation: Operation) -> str:
    if operation.key is None:
        return f"insert into elements values ({operation.value})" if operation.function == "add" else "select v from elements"
    if operation.function == "write":
        return f"update registers set v = {operation.value} where k = {operation.key}"
    return f"select v from registers where k = {operation.key} and v is not null"


class PostgreSql(Product):
    errors = (OSError, psycopg.Error)
    last_primary = PRIMARY

    def node_names(self) -> list[str]:
        return numbered("db", self.scenario["services"]["db"]["primary_replica"]["replicas"])

    def version(self) -> str:
        return command(*postgresql_program("postgres"), "--version", cwd="/").strip()

    def connect(self, node: str) -> psycopg.Connection[Json]:
        return psycopg.connect(host=self.lab.address[node], user="postgres", autocommit=True, sslmode="disable", connect_timeout=2)

    def spawn(self, node: str) -> subprocess.Popen[bytes]:
        # SIGKILL would leave shared memory behind.
        words = [*postgresql_program("postgres"), "-D", node, "-h", self.lab.address[node], "-k", ""]
        return self.lab.spawn(node, *words, stop=signal.SIGQUIT)

    def kill(self, node: str) -> None:
        """An immediate shutdown, which a crash recovery follows."""
        self.processes[node].send_signal(signal.SIGQUIT)
        self.processes[node].wait()

    def append(self, node: str, file: str, lines: list[str]) -> None:
        with (self.lab.folder / node / file).open("a") as opened:
            opened.writelines(f"{line}\n" for line in lines)

    def set_up(self) -> None:
        shutil.chown(self.lab.folder, "postgres")
        command(*postgresql_program("initdb"), "-N", "-A", "trust", PRIMARY, cwd=self.lab.folder)
        self.append(PRIMARY, "pg_hba.conf", [f"host {database} all {NETWORK} trust" for database in ("all", "replication")])
        self.append(PRIMARY, "postgresql.conf", ["shared_buffers = 16MB", *self.settings.get("primary", [])])
        self.start(PRIMARY)
        with wait_for(lambda: self.connect(PRIMARY), self.errors) as admin:
            admin.execute("set synchronous_commit = local")
            admin.execute("create table elements (v int primary key)")
            admin.execute("create table registers as select k, null::int v from generate_series(0, 99) k")
            for node in self.nodes[1:]:
                source = ["-h", self.lab.address[PRIMARY], "-U", "postgres"]
                command(*postgresql_program("pg_basebackup"), "-N", "-R", "-c", "fast", *source, "-D", node, cwd=self.lab.folder)
                self.append(node, "postgresql.conf", self.settings.get("standby", []))
                self.start(node)
            streaming = "select from pg_stat_replication where state = 'streaming'"
            wait_for(lambda: admin.execute(streaming).rowcount == len(self.nodes) - 1)
        for node in self.nodes[1:]:
            wait_for(lambda node=node: self.connect(node), self.errors).close()

    def session(self, client: str) -> Session:
        node, timeout = self.scenario["clients"][client]["prefer"], self.timeout(client)
        kept: list[psycopg.Connection[Json]] = []

        def perform(operation: Operation) -> Json:
            try:
                connection = kept.pop() if kept else self.connect(node)
            except psycopg.OperationalError as error:
                raise RefusedError from error
            try:
                execute = with_cancel_request if self.settings.get("cancels") else with_timeout
                values = execute(connection, statement(operation), timeout)
                if self.settings.get("persistent"):
                    kept.append(connection)
            finally:
                if not kept:
                    connection.close()
            return sorted(values) if operation.key is None else next(iter(values), None)

        return perform

    def operate(self, clock: Clock) -> None:
        def received(node: str) -> int:
            return self.connect(node).execute("select pg_last_wal_receive_lsn() - '0/0'").fetchall()[0][0]

        if "promote_at" in self.settings:
            clock.sleep_until(seconds(self.settings["promote_at"]))
            self.last_primary = max(self.nodes[1:], key=received)
            self.connect(self.last_primary).execute("select pg_promote()")

    def finish(self, operations: list[Operation], clock: Clock) -> Ending:
        connection = wait_for(lambda: self.connect(self.last_primary), self.errors)
        return with_final_read(operations, clock, lambda: [v for (v,) in connection.execute("select v from elements")])


def with_timeout(connection: psycopg.Connection[Json], sql: str, timeout: float) -> list[int]:
    wire = connection.pgconn
    wire.send_query(sql.encode())
    while wire.is_busy():
        if not select.select([wire.socket], [], [], timeout)[0]:
            raise TimeoutError
        wire.consume_input()
    values = []
    while result := wire.get_result():
        if result.error_message:
            raise psycopg.OperationalError(result.error_message.decode())
        values += [int(result.get_value(row, 0) or b"0") for row in range(result.ntuples)]
    return values


def with_cancel_request(connection: psycopg.Connection[Json], sql: str, timeout: float) -> list[int]:
    timer = threading.Timer(timeout, connection.cancel)
    timer.start()
    try:
        cursor = connection.execute(sql)
    finally:
        timer.cancel()
    return [v for (v,) in cursor] if cursor.description else []
