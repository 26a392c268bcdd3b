"""A shard as users run it: a primary in cluster mode, its replica, a memory limit, and a user with key patterns."""
import http.client
import json
import os

from load import relay
from nodes import SLOTS, Node, set_promise, wait_until
from processes import spending, thread_times
from workloads import SCRIPTS

NAME, PASSWORD = "app", "password"
LOGIN = f"AUTH {NAME} {PASSWORD}"
USER, RIGHTS = f"ACL SETUSER {NAME} on >{PASSWORD} &* +@all", "-@admin +flushall ~cache:* ~app:*"
LIMIT = ["--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru"]
CLUSTER = ["--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"]
# The ports of a shard, counted from the primary's.
REPLICA, TLS, STANDALONE, METRICS, RELAY, PORTS = range(1, 7)
BUS_OFFSET = 10_000
# What redis_exporter asks a server for each scrape.
EXPORTER = ["CONFIG GET *", "INFO ALL", "CLUSTER INFO", "LATENCY LATEST", "LATENCY HISTOGRAM", "SLOWLOG LEN", "SLOWLOG GET 1"]


class Shard:
    """Its nodes run on core 0, and the stack ends them. If single is true, it is one node without cluster mode, limit and patterns.

    Each of the further ports gets a node of the same cluster without slots, which receives only published messages.
    """

    def __init__(self, stack, program, port, tls_directives, single, further_ports=(), directives=()):
        common = [*directives] if single else [*CLUSTER, *LIMIT, *directives]
        tls = ["--tls-port", str(port + TLS), *tls_directives] if tls_directives else []
        self.primary = Node(stack, program, port, *common, *tls, cores="0")
        self.replica = None if single else Node(stack, program, port + REPLICA, *common, cores="0")
        self.nodes = [self.primary] if single else [self.primary, self.replica]
        self.nodes += [Node(stack, program, further, *common, cores="0") for further in further_ports]
        self.is_granary = "granary_version" in self.primary.info("server")
        if self.replica:
            self._form()
        for node in self.nodes:
            node.ask(USER, "~*" if single else RIGHTS)
            # Their time does not count, and the warm-up ends sooner.
            for thread, is_compiler in thread_times(node.process.pid):
                if is_compiler:
                    os.sched_setaffinity(int(thread), {0, 1})
        for node in self.nodes:
            node.await_rehearsal()
        for text in SCRIPTS.values():
            self.primary.ask("SCRIPT", "LOAD", json.dumps(text))

    def _form(self):
        self.primary.ask("CLUSTER ADDSLOTSRANGE 0", SLOTS - 1)
        for node in self.nodes[1:]:
            node.ask("CLUSTER MEET 127.0.0.1", self.primary.port)
        wait_until(lambda: all("cluster_state:ok" in node.ask("CLUSTER INFO") for node in self.nodes), "the cluster has formed")
        self.replica.follow(self.primary)

    def configure(self, stack, directives, nodes=None):
        """Sets directives until the stack ends."""
        for name, value in directives.items():
            for node in nodes or self.nodes:
                stack.callback(node.ask, "CONFIG SET", name, json.dumps(node.ask("CONFIG GET", name)[1]))
                node.ask("CONFIG SET", name, json.dumps(str(value)))

    def switch_promise(self, stack, is_on):
        """Turns strong consistency on or off until the stack ends."""
        set_promise(self.nodes, is_on)
        stack.push(lambda failure, *_: None if failure else set_promise(self.nodes, not is_on))

    def open_port(self, stack, directive, offset):
        self.configure(stack, {directive: self.primary.port + offset}, [self.primary])
        return self.primary.port + offset

    def move_replica_away(self, stack, round_trip_ms):
        """Leads the replication link through a relay that delays it, until the stack ends. The cluster bus keeps its direct links."""
        def await_link(port):
            wait_until(lambda: self.replica.ask("ROLE")[2:4] == [port, "connected"], f"the replica is connected to port {port}")

        port = self.primary.port + RELAY
        relay(stack, port, self.primary.port, round_trip_ms)
        stack.push(lambda failure, *_: None if failure else await_link(self.primary.port))
        self.configure(stack, {"cluster-announce-bus-port": self.primary.port + BUS_OFFSET, "cluster-announce-port": port}, [self.primary])
        await_link(port)

    def scraper(self, stack):
        """A function that fetches the primary's metrics: from Granary's port, or as an exporter does."""
        if not self.is_granary:
            return lambda: [self.primary.ask(request) for request in EXPORTER]
        connection = http.client.HTTPConnection("127.0.0.1", self.open_port(stack, "metrics-port", METRICS))
        stack.callback(connection.close)
        return lambda: connection.request("GET", "/metrics") or connection.getresponse().read()

    def offset(self):
        return int(self.primary.info("replication")["master_repl_offset"])

    def await_replica(self):
        if self.replica:
            self.primary.ask("INCR turns")
            if self.primary.ask("WAIT 1 60000") != 1:
                raise SystemExit(f"the replica on port {self.replica.port} does not follow")

    def spends(self, work):
        return spending([node.process for node in self.nodes], work)
