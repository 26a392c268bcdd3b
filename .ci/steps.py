"""What .ci/search and .ci/release share: the tests that JUnit discovers, the steps that select them, and the findings."""
import contextlib
import ctypes
import dataclasses
import itertools
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import time
import tomllib
import xml.etree.ElementTree as ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[1]
FINDINGS = ".ci/findings.toml"
POM = ElementTree.parse(ROOT / "pom.xml")
CHECKS, SYSTEM, SOAK = (POM.findtext("{*}profiles/{*}profile[{*}id='%s']/{*}properties/{*}granary.tags" % name)
                        for name in ["checks", "system", "soak"])
ORDINARY = f"({SOAK}) & !scale & !swept"
RELEASE = "release"

SWEEP_SECONDS = 60
# These simulations also play as many seeds as fit into so many seconds.
SIMULATION_SECONDS = {
    "node.endurance.SimulatedStepsTest#anyPlay": 600,
    "tools.operator.SurvivalTest": 300,
    "tools.sites.plays.SitesStepsTest": 240,
    "tools.operator.RedisOperatorTest#anyStory": 300,
    "tools.operator.RedisOperatorTest#fixFinishesAnInterruptedReshard": 60,
}
OPTIONS = {
    # A second copy of such a value still exceeds the test's bound, and the value exceeds the output buffer of a replica.
    "tools.trial.HugeValuesMoveTest": "-Dgranary.megabytes=300",
    # This is twice the longest timeout of a follower.
    "tools.following.FollowThroughBreaksTest": "-Dgranary.seconds=120",
}
FULL_BUILD = '. bin/launcher.sh && locate "$PWD/bin" full'
REGRESSIONS = "tools/bench/regressions target/released/target/dist/bin/granary-server"

GRACE_SECONDS = 30
PR_SET_CHILD_SUBREAPER = 36


@dataclasses.dataclass(frozen=True)
class Test:
    module: str
    owner: str
    method: str
    tags: frozenset
    selected_by: frozenset

    @property
    def name(self):
        return f"{self.owner}#{self.method}"

    def is_named(self, name):
        """Whether the name is that of this method or its class. The beginning of the package may be missing, as for tools/test."""
        return any(f".{own}".endswith(f".{name}") for own in [self.owner, self.name])

    def runs_in_ci(self):
        """Follows Surefire's default pattern for class names, and its executions in the POMs."""
        if not re.fullmatch(r"Test\w*|\w*Test(s|Case)?", self.owner.split(".")[-1]):
            return False
        if "containers" in self.tags and self.module == "tools":
            return SYSTEM in self.selected_by and self.owner.startswith("tools.docker.")
        if "optimized" in self.tags and self.module != "tools":
            return SYSTEM in self.selected_by and self.module in ["slots", "node"]
        return bool({CHECKS, SYSTEM} & self.selected_by)


@dataclasses.dataclass(frozen=True)
class Step:
    name: str
    # For the shell, with the seed in $SEED.
    command: str
    tests: tuple = ()
    seconds_max: int = 50 * 60

    def has_tag(self, tag):
        return any(tag in test.tags for test in self.tests)


class Interrupt:
    """Remembers a signal, so that the running step can end its processes first."""
    happened = False

    @classmethod
    def catch(cls):
        for number in [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]:
            signal.signal(number, lambda *_: setattr(cls, "happened", True))


def output(*command):
    return subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout.rstrip("\n")


def shell(command):
    """Runs a preparation, and exits if it fails."""
    if subprocess.run(["bash", "-c", command], cwd=ROOT, stdin=subprocess.DEVNULL).returncode:
        sys.exit(f"This has failed: {command}")


def clean_commit(*ignored):
    """The commit of the checkout. Exits if a file differs from it."""
    if changes := output("git", "status", "--porcelain", "--", ".", *(f":!{path}" for path in ignored)):
        sys.exit(f"Each result names its commit, so commit these changes first:\n{changes}")
    return output("git", "rev-parse", "HEAD")


def compile_tests():
    """Compiles what has changed. The steps then compile nothing."""
    os.environ.pop("TEST_CLASSPATH", None)
    os.environ["TEST_CLASSPATH"] = output("tools/test", "--classpath")


def discover():
    compile_tests()
    path = f"target/junit-platform-console-standalone.jar:{os.environ['TEST_CLASSPATH']}"
    lines = output(f"{output('bin/jdk25')}/bin/java", "-XX:TieredStopAtLevel=1", "-cp", path, ".ci/ListTests.java",
                   CHECKS, SYSTEM, ORDINARY, "scale", "swept", RELEASE)
    return sorted({Test(module, owner.removeprefix("io.granary."), method, frozenset(tags.split()), frozenset(selected_by))
                   for module, owner, method, tags, *selected_by in (line.split("\t") for line in lines.splitlines())},
                  key=lambda test: (test.owner, test.method))


def install():
    """Installs the programs of the soak tests. Without its full build, the last release would be too slow in the benchmarks."""
    shell(".ci/install --soak")
    shell(f"cd target/released && {FULL_BUILD}")


def build():
    """Makes the full build of target/dist and the packages from this commit."""
    # The launcher compares only the times of the sources, but tests expect the commit in the version.
    commit = output("git", "rev-parse", "HEAD")[:8]
    shell(f"target/dist/bin/granary --version 2>&1 | grep -qF '(commit {commit})' || rm -f target/dist/lib/built")
    shell(FULL_BUILD)
    shell(f"packages/make {POM.findtext('{*}version')}")
    compile_tests()


def junit(name, selector, tags, tests, options="-Dgranary.seeds=usual", **fields):
    # A test of speed or allocations needs all optimizations of C2. They would take a third of the CPU time of a short step.
    compiler = "-XX:TieredStopAtLevel=4" if any("optimized" in test.tags for test in tests) else "@../.mvn/fast-c2.args"
    options = f"{compiler} -Xmx6g -Dgranary.tier=soak -Dgranary.seed=$SEED {options} {OPTIONS.get(selector, '')}"
    return Step(name, f"TEST_TAGS={shlex.quote(tags)} TEST_OPTS=\"{' '.join(options.split())}\" tools/test {shlex.quote(selector)}",
                tuple(tests), **fields)


def grouped(tests, tags, key):
    """The tests that a tag expression selects, by class or by method. tools/test cannot name a static nested class."""
    selected = (test for test in tests if tags in test.selected_by and "$" not in test.owner)
    return [(name, list(group)) for name, group in itertools.groupby(selected, lambda test: getattr(test, key))]


def search_steps(tests):
    steps = [junit(name, name, ORDINARY, group) for name, group in grouped(tests, ORDINARY, "owner")]
    steps += [junit(f"sweep:{name}", name, "swept", group, f"-Dgranary.seconds={SWEEP_SECONDS}")
              for name, group in grouped(tests, "swept", "name")]
    steps += [junit(f"scale:{name}", name, "scale", group, seconds_max=4 * 3600) for name, group in grouped(tests, "scale", "name")]
    steps += [junit(f"seeds:{name}", name, "seeded", [test for test in tests if test.is_named(name) and "seeded" in test.tags],
                    f"-Dgranary.seconds={seconds} -Dgranary.seeds=100000") for name, seconds in SIMULATION_SECONDS.items()]
    return steps + [Step("stress", "tools/stress/run"),
                    *(Step(f"benchmarks:{name}", f"{REGRESSIONS} --of {name}") for name in ["commands", "confirmed"])]


def release_steps(tests):
    return [Step("scripts", ".ci/test-steps"),
            *(junit(name, name, RELEASE, group) for name, group in grouped(tests, RELEASE, "owner")),
            Step("same-jars", "packages/build-twice"),
            Step("benchmarks:commands", f"{REGRESSIONS} mixes applications '^[GS]ET(, no pipeline)?$'"),
            Step("benchmarks:confirmed", f"{REGRESSIONS} --of confirmed '; always; 0 ms$'")]


def coverage_gaps(tests):
    """Names each test that no job runs, and each name in this file that is no test."""
    in_steps = {test for step in search_steps(tests) + release_steps(tests) for test in step.tests}
    return ([f"Neither CI, the search nor the release check runs {test.name}" for test in tests
             if not test.runs_in_ci() and test not in in_steps]
            + [f".ci/steps.py names {name}, which is no test" for name in [*SIMULATION_SECONDS, *OPTIONS]
               if not any(test.is_named(name) for test in tests)])


def checked_tests():
    tests = discover()
    if gaps := coverage_gaps(tests):
        sys.exit("\n".join(gaps))
    return tests


def named(steps, name):
    return next((step for step in steps if step.name == name), None) or sys.exit(f"There is no step {name}. --list prints the steps")


def end_descendants():
    """Kills what a step has left behind. Each orphan becomes a child of this process, also one with its own session."""
    while children := pathlib.Path(f"/proc/self/task/{os.getpid()}/children").read_text().split():
        for child in map(int, children):
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)


def kind_of_failure(status, text):
    """None if the step has passed."""
    if status == 0:
        return "skipped" if re.search(r" [1-9]\d* (tests|containers) (skipped|aborted)", text) else None
    if status < 0 or status > 128 or "A fatal error has been detected by the Java Runtime" in text:
        return "crash"
    thrown = re.search(r"=> (?:\w+\.)*(\w+)", text)
    return "error" if not thrown else "assertion" if re.search("Assertion|MultipleFailures", thrown[1]) else "exception"


def run(step, seed, log, seconds_left):
    """Returns "passed", the kind of failure, or "cut" if the time that is left or an interrupt has ended the step."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
        raise OSError(ctypes.get_errno(), "cannot adopt the orphans of a step")
    log.parent.mkdir(parents=True, exist_ok=True)
    deadline = time.monotonic() + min(step.seconds_max, seconds_left)
    environment = os.environ | {"SEED": str(seed), "TESTCONTAINERS_RYUK_DISABLED": "true", "TESTCONTAINERS_CHECKS_DISABLE": "true",
                                "TESTCONTAINERS_HOST_OVERRIDE": "localhost"}
    with log.open("w") as file:
        print(step.command.replace("$SEED", str(seed)), file=file, flush=True)
        process = subprocess.Popen(["bash", "-c", step.command], cwd=ROOT, env=environment, start_new_session=True,
                                   stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    while process.poll() is None and time.monotonic() < deadline and not Interrupt.happened:
        time.sleep(0.1)
    status = process.returncode
    if status is None:
        os.killpg(process.pid, signal.SIGTERM)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(GRACE_SECONDS)
        process.kill()
        process.wait()
    end_descendants()
    if status is None:
        return "cut" if Interrupt.happened or seconds_left < step.seconds_max else "timeout"
    return kind_of_failure(status, log.read_text(errors="replace")) or "passed"


def add_finding(**fields):
    with (ROOT / FINDINGS).open("a") as file:
        print("", "[[finding]]", *(f"{name} = {json.dumps(value)}" for name, value in fields.items()), sep="\n", file=file)


def open_findings(tests):
    """Describes each finding that has neither a test in CI nor a reason why it is harmless."""
    def is_closed(finding):
        if "test" in finding:
            return any(test.is_named(finding["test"]) and "#" in finding["test"] and test.runs_in_ci() for test in tests)
        return finding.get("harmless", "").strip()

    return [f"{finding['kind']} in {finding['step']}" + (f", and CI runs no test method {finding['test']}" if "test" in finding else "")
            + f": {finding['repeat']}"
            for finding in tomllib.loads((ROOT / FINDINGS).read_text()).get("finding", []) if not is_closed(finding)]
