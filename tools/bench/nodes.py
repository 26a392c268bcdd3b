"""Servers and clusters on this machine, for scripts that change them while they measure."""
import itertools
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import time

from processes import accepts, as_in_valkey, fully_built, listens, version

BIN = pathlib.Path(__file__).resolve().parents[2] / "bin"
SLOTS = 16384
PIPELINE = 1000
STEP_SECONDS_MAX = 1800


def wait_until(condition, what, pause=0.05):
    until = time.monotonic() + STEP_SECONDS_MAX
    while not condition():
        if time.monotonic() > until:
            raise SystemExit(f"waited in vain until {what}")
        time.sleep(pause)


class Node:
    """A server with a folder of its own, and a connection to it. The stack ends both; cores is what it may run on, as taskset has it."""

    def __init__(self, stack, program, port, *directives, cores=None):
        if accepts(port):
            raise SystemExit(f"another server listens on port {port}; choose others with --port")
        self.port = port
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="granary-bench.")))
        self.command = [*(["taskset", "-c", cores] if cores else []), fully_built(program), "--port", str(port), "--bind", "127.0.0.1",
                        "--save", "", "--dir", self.folder, *as_in_valkey(program), *directives]
        self.start()

    def start(self):
        """Starts a process in the node's folder."""
        log = self.stack.enter_context(open(self.folder / "log", "a"))
        self.process = self.stack.enter_context(subprocess.Popen(self.command, stdout=log, stderr=log))
        self.stack.callback(self.process.kill)
        if not listens(self.process, self.port):
            raise SystemExit(f"the server does not start:\n{(self.folder / 'log').read_text()}")
        connection = self.stack.enter_context(socket.create_connection(("127.0.0.1", self.port), STEP_SECONDS_MAX))
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stream = self.stack.enter_context(connection.makefile("rwb"))
        wait_until(lambda: self.info("persistence")["loading"] == "0", "the server has started", pause=0.01)

    def await_rehearsal(self):
        wait_until(lambda: self.info("server").get("rehearsing") != "1", "the rehearsal has ended", pause=0.2)

    def follow(self, primary):
        """Becomes the replica of a node of its cluster."""
        self.ask("CLUSTER REPLICATE", primary.ask("CLUSTER MYID"))
        wait_until(lambda: self.info("replication").get("master_link_status") == "up", "the replica is connected")

    def ask(self, *words):
        """The reply to a request, as a text, a number, a list or None. An error ends the script."""
        self.stream.write(f"{' '.join(map(str, words))}\r\n".encode())
        self.stream.flush()
        return self._reply()

    def send(self, requests):
        """Sends requests in pipelines. Each is a line of words."""
        requests = iter(requests)
        while batch := list(itertools.islice(requests, PIPELINE)):
            self.stream.write("".join(f"{request}\r\n" for request in batch).encode())
            self.stream.flush()
            for _ in batch:
                self._reply()

    def _reply(self):
        line = self.stream.readline().decode().rstrip()
        kind, rest = line[:1], line[1:]
        if kind == "+":
            return rest
        if kind == ":":
            return int(rest)
        if kind == "$":
            return None if rest == "-1" else self.stream.read(int(rest) + 2)[:-2].decode()
        if kind == "*":
            return [self._reply() for _ in range(int(rest))]
        raise SystemExit(f"the server on port {self.port}: {rest or 'the connection is closed'}")

    def info(self, section):
        return dict(line.split(":", 1) for line in self.ask("INFO", section).splitlines() if ":" in line)

    def slots_of(self, owner):
        """How many slots a node has, as far as this one knows."""
        return sum(last - first + 1 for first, last, primary, *_ in self.ask("CLUSTER", "SLOTS") if primary[1] == owner.port)

    def move(self, count, target):
        """Moves the slots below count to another primary, and waits until both nodes know the new owner."""
        expected = target.slots_of(target) + count
        self.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, count - 1, "NODE", target.ask("CLUSTER", "MYID"))

        def moved():
            if any("failed" in move for move in self.ask("CLUSTER", "GETSLOTMIGRATIONS")):
                raise SystemExit(f"a move has failed: {self.ask('CLUSTER', 'GETSLOTMIGRATIONS')}")
            return self.slots_of(target) == target.slots_of(target) == expected

        wait_until(moved, "the slots have moved", pause=0.01)


def cluster(stack, program, first_port, shards, spare=0, cores=None, directives=()):
    """The nodes of a new cluster: first the primaries, which have equal shares of the slots, and then the spare nodes without slots."""
    nodes = [Node(stack, program, first_port + i, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0", *directives, cores=cores)
             for i in range(shards + spare)]
    for i, node in enumerate(nodes):
        node.ask("CLUSTER", "SET-CONFIG-EPOCH", i + 1)
        if i < shards:
            node.ask("CLUSTER", "ADDSLOTSRANGE", i * SLOTS // shards, (i + 1) * SLOTS // shards - 1)
    for node in nodes[1:]:
        node.ask("CLUSTER", "MEET", "127.0.0.1", first_port)

    def formed(node):
        known = node.ask("CLUSTER", "NODES")
        return "cluster_state:ok" in node.ask("CLUSTER", "INFO") and known.count("master") == len(nodes) and "handshake" not in known

    wait_until(lambda: all(map(formed, nodes)), "the cluster has formed")
    return nodes


def replicated(stack, program, first_port, directives):
    """The primary and the replica of a new cluster with one shard, after their rehearsals."""
    primary, replica = cluster(stack, program, first_port, 1, spare=1, directives=directives)
    replica.follow(primary)
    primary.await_rehearsal()
    replica.await_rehearsal()
    return primary, replica


def set_promise(nodes, is_on):
    """Turns strong consistency on or off in one shard, whose primary is the first node. The steps are those of granary promise."""
    def step(word):
        nodes[0].ask("CLUSTER PROMISE", word)
        wait_until(lambda: all(node.info("promise")["promise"] == word for node in nodes), f"all nodes have the promise {word}", pause=0.01)

    if nodes[0].info("promise")["promise"] == ("on" if is_on else "off"):
        return
    if is_on:
        step("preparing")
        wait_until(lambda: has_quorum(nodes[0]), "the replica is in the write quorum", pause=0.01)
    step("on" if is_on else "off")


def has_quorum(primary):
    return primary.info("replication")["write_quorum_replicas"] == "1"


def programs(peer):
    """The two servers by their names, the peer first. This builds Granary if needed, which must not be a part of a measurement."""
    found = [(version(program), program) for program in (peer, BIN / "granary-server")]
    os.environ["GRANARY_NO_BUILD"] = "1"
    # so that the stacks end the servers
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    return found
