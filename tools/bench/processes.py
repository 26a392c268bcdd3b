"""What Linux tells about the process of a server."""
import collections
import contextlib
import functools
import os
import pathlib
import re
import socket
import subprocess
import time

# The JVM begins its last compilation of a method after up to 26,000 calls. Until then the compilers rest, although they have not finished.
# So a warm-up has at least so many steps.
WARM_UP_STEPS = 30_000

START_SECONDS_MAX = 300


def cpu_seconds(pid):
    """CPU time that a process has used."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:13])) / os.sysconf("SC_CLK_TCK")


def thread_times(pid, apart=("Compiler",)):
    """The nanoseconds for which each thread has run, by its ID and by whether its name has one of these words."""
    times = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            name = (task / "comm").read_text()
            times[task.name, any(word in name for word in apart)] = int((task / "schedstat").read_text().split()[0])
    return times


class Spending(collections.namedtuple("Spending", "nanos compiling_nanos seconds result")):
    def compilers_rest(self):
        """Whether they took less than a twentieth of the time."""
        return self.compiling_nanos / 1e9 < self.seconds / 20


def spending(processes, work):
    """For how long each process runs during some work without its compilers, and all compilers; the work's duration and its result."""
    before = [thread_times(process.pid) for process in processes]
    begun = time.monotonic()
    result = work()
    seconds = time.monotonic() - begun
    spent, compiling = [0] * len(processes), 0
    for i, process in enumerate(processes):
        for thread, now in thread_times(process.pid).items():
            if thread[1]:
                compiling += now - before[i].get(thread, 0)
            else:
                spent[i] += now - before[i].get(thread, 0)
    return Spending(spent, compiling, seconds, result)


def resident_bytes(pid):
    """Memory that a process holds."""
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def version(program):
    """Name and version of a program that takes redis-server's arguments."""
    printed = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    return f"{pathlib.Path(program).name} {re.search(r' v=([0-9.]+)', printed)[1]}"


def is_granary(program):
    return pathlib.Path(program).name == "granary-server"


def as_in_valkey(program):
    """The arguments that give any server Valkey's defaults for durability and replication. Later arguments override them."""
    return ["--appendonly", "no", "--appendfsync", "everysec", *["--cluster-promise", "off", "--cluster-shared", ""] * is_granary(program)]


@functools.cache
def fully_built(program):
    """Returns the program. Refuses a checkout of Granary without the runtime and the AOT cache that servers have."""
    home = pathlib.Path(program).resolve().parent.parent
    if is_granary(program) and (home / "pom.xml").exists():
        version(program)  # after a change of the sources, the launcher replaces the build
        if not all((home / "target/dist" / part).exists() for part in ("runtime", "lib/granary-server.aot")):
            raise SystemExit(f"{home} lacks the full build. Run ./mvnw package -Pfull -Dmaven.test.skip=true there")
    return program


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
        time.sleep(0.01)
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
