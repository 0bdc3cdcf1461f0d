"""Times one evaluation of a flag in each SDK, beside LaunchDarkly's SDK and Unleash's engine.

Guardian's SDK reads from a real node and counts as usual. The peers read files, and send nothing to their vendors. A
pass evaluates one boolean flag for 128 prepared users, each with a key and three attributes. Every result is checked
against the node's answer, except that the peers choose other users for a split. A figure is the median CPU time of the
process in alternating turns, after a warm-up. README.md describes the program that each language provides.
"""
import argparse
import contextlib
import json
import os
import statistics
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from flags.answers import ask_server, write_flags
from flags.speed_inputs import CONTEXTS, Case, Inputs, draw, for_guardian, for_launchdarkly, for_unleash
from harness.checks import Failure
from harness.driver import PROGRAMS, isolated_variables
from harness.live import NodeWithDatabase, Project

DIRECT, PROVIDER, EMPTY_PROVIDER = "direct", "openfeature", "no-op"
PEERS = ("launchdarkly", "unleash")
WARM_UP_TURNS = 2
ENDS_WITHIN_S = 30


class Turn(NamedTuple):
    """Times are for one evaluation. The checksum is for one pass."""

    cpu_ns: float
    wall_ns: float
    checksum: float


class Program(contextlib.ExitStack[None]):
    """The benchmark program of one language."""

    def __init__(self, language: str, folder: Path, project: Project) -> None:
        super().__init__()
        variables = isolated_variables(folder) | project.variables() | {"GUARDIAN_CACHE_DIR": str(folder / language)}
        self.process = subprocess.Popen([PROGRAMS / language / "flag-speed", folder], env=variables, text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.callback(self.process.kill)
        self.callback(self.process.communicate, timeout=ENDS_WITHIN_S)
        *self.contenders, threads = self._read().split()
        self.has_threads = threads == "threads"

    def turn(self, contender: str, case: Case, passes: int, threads: int = 1) -> Turn:
        print(contender, case.key, passes, threads, file=self.process.stdin, flush=True)
        cpu_ns, wall_ns, checksum = map(float, self._read().split())
        count = passes * threads
        return Turn(cpu_ns / count / CONTEXTS, wall_ns / count / CONTEXTS, checksum / count)

    def passes_for(self, contender: str, case: Case, turn_ms: int) -> int:
        """Doubles the passes until they fill a turn, which also warms the runtime up."""
        passes = 1
        while self.turn(contender, case, passes).wall_ns * passes * CONTEXTS < turn_ms * 1e6 / 2:
            passes *= 2
        return passes

    def _read(self) -> str:
        line = self.process.stdout.readline() if self.process.stdout else ""
        if not line:
            raise Failure(f"the benchmark program exited with {self.process.wait(ENDS_WITHIN_S)}")
        return line


def prepare(project: Project, folder: Path, inputs: Inputs) -> dict[Case, int]:
    """Stores the flags for all contenders, and returns the checksum of the node's answers for each."""
    segments = {case.segment: {"users": case.users} for case in inputs.cases if case.users}
    write_flags(project, segments, "guardian.segment")
    write_flags(project, {case.key: for_guardian(case) for case in inputs.cases})
    (folder / "contexts.json").write_text(json.dumps(inputs.contexts))
    (folder / "launchdarkly.json").write_text(json.dumps(for_launchdarkly(inputs.cases)))
    (folder / "unleash.json").write_text(json.dumps(for_unleash(inputs.cases)))

    types = {case.key: "boolean" for case in inputs.cases}
    answers = [ask_server(project, types, context) for context in inputs.contexts]
    return {case: sum(number for number, row in enumerate(answers, 1) if row[column].value)
            for column, case in enumerate(inputs.cases)}


def check(contender: str, case: Case, turn: Turn, expected: int) -> None:
    if contender in PEERS and case.percent:
        is_right = 0 < turn.checksum < sum(range(CONTEXTS + 1)) / 2
    else:
        is_right = turn.checksum == (0 if contender == EMPTY_PROVIDER else expected)
    if not is_right:
        raise Failure(f"{contender} gives wrong results for the case {case.name}: the checksum is {turn.checksum}")


def measure(program: Program, checksums: dict[Case, int], options: argparse.Namespace) -> None:
    runs = [(name, case, 1) for case in checksums for name in program.contenders]
    # All flags are warmed up before any is timed, because an application's compiler sees many flags too.
    passes = {(name, case): program.passes_for(name, case, options.turn_ms) for name, case, _ in runs}
    if program.has_threads:
        runs += [(DIRECT, case, options.threads) for case in checksums]

    times: dict[tuple[str, Case, int], list[float]] = {run: [] for run in runs}
    for _ in range(WARM_UP_TURNS + options.turns):
        for name, case, threads in runs:
            turn = program.turn(name, case, max(1, passes[name, case] // threads), threads)
            check(name, case, turn, checksums[case])
            times[name, case, threads].append(turn.cpu_ns)

    print_row("ns of CPU time", [*program.contenders, "direct/peer", "provider/no-op", f"{options.threads} threads/1"])
    for case in checksums:
        alone = {name: times[name, case, 1][WARM_UP_TURNS:] for name in program.contenders}
        peer = min((alone[name] for name in PEERS if name in alone), key=statistics.median)
        together = times.get((DIRECT, case, options.threads), [])[WARM_UP_TURNS:]
        ratios = [ratio(alone[DIRECT], peer), ratio(alone[PROVIDER], alone[EMPTY_PROVIDER]),
                  ratio(together, alone[DIRECT])]
        print_row(case.name, [*(f"{statistics.median(it):,.0f}" for it in alone.values()), *ratios])


def ratio(times: Sequence[float], others: Sequence[float]) -> str:
    return f"{statistics.median(a / b for a, b in zip(times, others, strict=True)):.2f}" if times else "-"


def print_row(name: str, cells: Sequence[str]) -> None:
    print(f"{name:<15}", *(f"{cell:>14}" for cell in cells), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser("scripts/sdks flags", description=__doc__)
    parser.add_argument("languages", nargs="+")
    parser.add_argument("--seed", type=int, default=1, help="draws the users and the keys (default: %(default)s)")
    parser.add_argument("--turns", type=int, default=7, help="counted turns (default: %(default)s)")
    parser.add_argument("--turn-ms", type=int, default=60, help="rough length of a turn (default: %(default)s)")
    parser.add_argument("--threads", type=int, default=4 * (os.process_cpu_count() or 1),
                        help="callers in the test for contention (default: %(default)s)")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="guardian-flags-") as home, contextlib.ExitStack() as stack:
        node = NodeWithDatabase(Path(home))
        stack.enter_context(node)
        node.start()
        project = node.project("speed")
        checksums = prepare(project, Path(home), draw(options.seed))
        for language in options.languages:
            print(f"\n{language}")
            with Program(language, Path(home), project) as program:
                measure(program, checksums, options)


if __name__ == "__main__":
    main()
