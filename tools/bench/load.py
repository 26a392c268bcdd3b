"""The clients of load.c, the times that they report, and the relay of relay.c."""
import collections
import functools
import itertools
import pathlib
import subprocess
import time

from processes import listens

HERE = pathlib.Path(__file__).resolve().parent


@functools.cache
def compiled(name):
    """The program of a C file in this folder."""
    program = HERE.parents[1] / f"target/bench-{name}"
    program.parent.mkdir(exist_ok=True)
    subprocess.run(["cc", "-O2", "-Wall", "-Werror", "-o", program, HERE / f"{name}.c"], check=True)
    return program


class Waits(collections.Counter):
    """How long requests took: their number for each time in microseconds."""

    def percentiles_ms(self, shares=(0.99, 0.999, 0.9999, 1)):
        """By default p99, p99.9, p99.99 and the longest time."""
        times = sorted(self)
        reached = list(itertools.accumulate(self[micros] for micros in times))
        return [next(micros for micros, count in zip(times, reached) if count >= share * reached[-1]) / 1000 for share in shares]


class Load:
    """Clients that run until `end`. The stack ends them after a failure. An error reply ends the script."""

    def __init__(self, stack, node, flags, port=None):
        self.process = stack.enter_context(subprocess.Popen(
            [compiled("load"), *flags.split(), str(port or node.port)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        stack.callback(self.process.kill)

    def lap(self, seconds=0):
        """Lets some time pass, and returns the waits since the previous lap."""
        time.sleep(seconds)
        print(file=self.process.stdin, flush=True)
        return self._waits()

    def end(self, seconds=0):
        """The last lap, which includes all requests that are not answered yet."""
        time.sleep(seconds)
        self.process.stdin.close()
        return self._waits()

    def _waits(self):
        errors, *times = self.process.stdout.readline().split() or ["all"]
        if errors != "0":
            raise SystemExit(f"{errors} requests have failed")
        return Waits({int(micros): int(count) for micros, count in (each.split(":") for each in times)})


def relay(stack, port, target_port, round_trip_ms):
    """Starts a relay, and returns its process. The stack ends it."""
    process = stack.enter_context(subprocess.Popen([compiled("relay"), str(port), str(target_port), f"{round_trip_ms * 1000:.0f}"]))
    stack.callback(process.kill)
    if not listens(process, port):
        raise SystemExit(f"the relay on port {port} does not start")
    return process


def fill(stack, node, keys):
    """Sets keys of 16 bytes to values of 64 bytes, in the whole cluster."""
    Load(stack, node, f"-f -k {keys} -d 64 -c 4 -p 1024").end()
