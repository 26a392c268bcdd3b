"""A granary-server and another server of its kind on this machine, for scripts that compare what the two cost."""
import contextlib
import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import time

START_SECONDS_MAX = 300


def user_and_kernel_seconds(pid):
    """CPU time that a process has used in its own code, and in the kernel."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return [int(ticks) / os.sysconf("SC_CLK_TCK") for ticks in fields[11:13]]


def cpu_seconds(pid):
    """CPU time that a process has used."""
    return sum(user_and_kernel_seconds(pid))


def thread_times(pid):
    """The nanoseconds for which each thread has run, by its ID and by whether it is a compiler."""
    times = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            times[task.name, "Compiler" in (task / "comm").read_text()] = int((task / "schedstat").read_text().split()[0])
    return times


def resident_bytes(pid):
    """Memory that a process holds."""
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def version(program):
    """Name and version of a program that takes redis-server's arguments."""
    printed = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    return f"{pathlib.Path(program).name} {re.search(r' v=([0-9.]+)', printed)[1]}"


def store(file, results):
    """Replaces some results in the file for tools/bench/publish, and keeps the others."""
    earlier = json.loads(file.read_text()) if file.exists() else {}
    file.write_text(json.dumps(earlier | results, indent=1) + "\n")


def accepts(port):
    """Whether a server listens on a port of 127.0.0.1."""
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
        return True
    return False


def listens(process, port):
    """Waits until a server accepts connections. False if it has ended instead."""
    until = time.monotonic() + START_SECONDS_MAX
    while process.poll() is None and time.monotonic() < until:
        if accepts(port):
            return True
        time.sleep(0.1)
    return False


def await_server(port):
    """Waits until a server answers on a port of 127.0.0.1."""
    until = time.monotonic() + START_SECONDS_MAX
    while True:
        try:
            with socket.create_connection(("127.0.0.1", port)) as client:
                client.sendall(b"PING\r\n")
                if client.recv(100) == b"+PONG\r\n":
                    return
        except OSError:
            pass
        if time.monotonic() > until:
            raise SystemExit(f"no server answers on port {port}")
        time.sleep(0.1)


class Pair:
    """The servers' process ids and ports by name, the peer's first; ends both. The peer's name includes its version.

    peer is the command of the other server, cores what both may run on, as taskset has it.
    """

    def __init__(self, first_port, *directives, peer, cores=None):
        root = pathlib.Path(__file__).resolve().parents[2]
        self.programs = {version(peer): peer, "granary": str(root / "bin/granary-server")}
        self.prefix = ["taskset", "-c", cores] if cores else []
        self.ports = {name: first_port + i for i, name in enumerate(self.programs)}
        self.directives = directives

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory()
        self.processes = {
            name: subprocess.Popen(
                [*self.prefix, program, "--port", str(self.ports[name]), "--bind", "127.0.0.1", "--save", "", "--dir", self.folder.name,
                 *self.directives], stdout=subprocess.DEVNULL)
            for name, program in self.programs.items()}
        self.pids = {name: process.pid for name, process in self.processes.items()}
        for port in self.ports.values():
            await_server(port)
        return self

    def __exit__(self, *_):
        for process in self.processes.values():
            process.terminate()
            process.wait()
        self.folder.cleanup()
