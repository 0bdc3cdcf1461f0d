"""The jobs of the two suites of scripts/test. Every test is in exactly one of them.

The seconds of a job are its approximate duration on two cores. They only order the queue.
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from suite_queue import Inputs, Job, Load

ROOT = Path(__file__).resolve().parents[2]

# The main jobs of a cluster.
MAIN_CLUSTER_TESTS = (
    "backup::backups_and_increments_become_a_new_cluster",
    "crash::a_killed_leader_is_replaced_at_once",
    "members::a_member_that_lost_its_disk_is_replaced_under_load",
    "minority::a_follower_without_running_peers_refuses_writes",
    "power_loss::acknowledged_writes_survive_a_power_loss_of_all_nodes",
    "rolling_restart::a_rolling_restart_fails_no_request",
    "rollouts::a_rollout_outlives_its_leader_and_the_loss_of_a_majority",
    "watch::watchers_of_a_lost_node_resume_without_gaps_or_duplicates",
)
MAIN_SDK = "python"
# The quick suite does not compile these packages; see scripts/test.
REST_PACKAGES = ("bench", "faults", "fleet", "fuzz", "sim")
CLUSTER = "tests.test.cluster"
RELEASED = "tests.test.released"
# These programs mostly wait for real processes, so they run more tests at a time.
END_TO_END = ("tests.test.api", "tests.test.cli", CLUSTER)
PROGRAM_SECONDS = {
    "tests.test.cli": 400,
    CLUSTER: 400,
    "tests.test.api": 200,
    RELEASED: 300,
    "sql.test.stores": 120,
    "http.test.http": 120,
    "domain.lib.domain": 80,
    "raft.lib.adapter_raft": 80,
    "cluster main": 80,
    "application.test.use_cases": 60,
    "proof.test.oracle": 60,
    "fuzz.test.targets": 60,
}
OTHER_PROGRAM_SECONDS = 10

# Groups of files, by which a job says what it does not read. When in doubt, leave a file among the inputs.
MANUAL = ("docs/*", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "README.md")
RUST_SOURCES = ("*.rs",)
CONSOLE_SOURCES = ("console/src/*", "console/e2e/*")
CONSOLE = (*CONSOLE_SOURCES, "console/dist/*")
SDKS = ("sdks/*",)
DEPLOYMENTS = ("deploy/*",)


@dataclass(frozen=True)
class Program:
    """A test program that cargo has built."""

    # The folder of its package, its kind and its name, such as `domain.lib.domain`.
    name: str
    file: str
    folder: Path

    def job(self, slots: int, name: str = "", arguments: Sequence[str] = (), must_run: Sequence[str] = ()) -> Job:
        threads = max(2, slots * 3 // 4 if self.name in END_TO_END else slots // 2)
        return Job(
            name or self.name,
            [self.file, "-Zunstable-options", "--report-time", f"--test-threads={threads}", *arguments],
            PROGRAM_SECONDS.get(name or self.name, OTHER_PROGRAM_SECONDS),
            slots=threads,
            folder=self.folder,
            # A stable libtest prints the time of each test only with RUSTC_BOOTSTRAP.
            variables={"CARGO_MANIFEST_DIR": str(self.folder), "RUSTC_BOOTSTRAP": "1"},
            must_run=must_run,
        )

    def is_quick(self) -> bool:
        return self.name not in (CLUSTER, RELEASED) and self.folder.name not in REST_PACKAGES


def read_programs(messages: Path) -> dict[str, Program]:
    """The test programs in cargo's JSON messages."""
    programs = {}
    for message in map(json.loads, messages.read_text().splitlines()):
        if message.get("executable") and message["profile"]["test"]:
            folder = Path(message["manifest_path"]).parent
            target = message["target"]
            name = f"{folder.name}.{target['kind'][0]}.{target['name']}"
            programs[name] = Program(name, message["executable"], folder)
    return programs


def shell(name: str, line: str, seconds: int, load: Load = Load.SHARED, slots: int = 1) -> Job:
    return Job(name, ["bash", "-euo", "pipefail", "-c", line], seconds, slots, load)


def sdk(language: str, seconds: int) -> Job:
    return shell(f"sdk {language}", f"scripts/sdks {language}", seconds, slots=2)


def quick_jobs(programs: dict[str, Program], slots: int) -> list[Job]:
    without_rest = "--exclude={bench,faults,fleet-sim,fuzz,sim}"
    return [
        *(program.job(slots) for program in programs.values() if program.is_quick()),
        programs[CLUSTER].job(slots, "cluster main", ["--exact", *MAIN_CLUSTER_TESTS], MAIN_CLUSTER_TESTS),
        # It waits for cargo's lock while clippy runs, and must not take a slot for that.
        computing("doc tests", f"cargo test --locked --doc --workspace {without_rest}", 20),
        shell("console main", "scripts/console main", 150),
        sdk(MAIN_SDK, 100),
    ]


def rest_jobs(programs: dict[str, Program], slots: int, logs: Path) -> list[Job]:
    skip_main = ["--exact", *(f"--skip={test}" for test in MAIN_CLUSTER_TESTS)]
    schema_tests = programs["schema.lib.adapter_schema"]
    schema_suite = "tests::suite::the_official_suite_passes_except_for_the_listed_cases"
    faults = "scripts/faults --slice ci --seed 1"
    if os.geteuid() != 0:
        faults = ". scripts/lib/skip.sh; skip 'the faults on real processes' 'they need root'"
    return [
        programs[CLUSTER].job(slots, arguments=skip_main),
        *(program.job(slots) for name, program in programs.items() if not program.is_quick() and name != CLUSTER),
        schema_tests.job(slots, "JSON Schema suite", ["--ignored", schema_suite], [schema_suite]),
        shell("console rest", "scripts/console rest", 600, slots=2),
        sdk("rust", 100),
        sdk("go", 150),
        sdk("node", 150),
        sdk("java", 250),
        shell("faults on real processes", faults, 150, Load.ALONE),
        shell("sessions of the README", "scripts/check-readme", 150),
        shell("console unit tests", "scripts/console unit", 50),
        shell("provider", "scripts/provider test", 60),
        shell("compatibility", "scripts/compatibility", 60),
        shell("tests of the scripts", "PYTHONPATH=scripts/lib python3 -B -m unittest discover tests/scripts", 5),
        computing("manual", "scripts/manual check", 20),
        *skippable_jobs(logs),
    ]


def skippable_jobs(logs: Path) -> list[Job]:
    clippy = "cargo clippy --locked --workspace --all-targets --message-format json-render-diagnostics -- -D warnings"
    without_rust = (*MANUAL, *RUST_SOURCES)
    no_scripts = ("*.md", "*.rs", "*.ts", "*.tsx", "console/dist/*")
    sdk_lints = linter("lints of the SDKs", "scripts/sdks lint", 100, (*without_rust, *CONSOLE, *DEPLOYMENTS))
    return [
        simulation("simulation", "sim", "cover", 600),
        simulation("fleet simulation", "fleet-sim", "fixed", 250),
        # Some tests include a page of the manual, but only as a string, which no lint reads.
        linter("clippy", f"{clippy} >'{logs}/lints.json'", 500, (*MANUAL, *CONSOLE_SOURCES, *SDKS, *DEPLOYMENTS)),
        linter("console check", "scripts/console check", 150, (*without_rust, *SDKS, *DEPLOYMENTS)),
        # They take a lock that the tests of the Java SDK need, so they must not wait for spare CPU time.
        replace(sdk_lints, load=Load.SHARED),
        linter("lints of the scripts", "scripts/lint-scripts && scripts/workflows", 100, no_scripts),
        linter("lints of the provider", "scripts/provider lint", 40, (*without_rust, *CONSOLE, *SDKS)),
        # It reads the runbooks, and the Rust sources for the files that the image needs.
        linter("files for deployments", "scripts/manifests", 60, (*CONSOLE_SOURCES, *SDKS)),
    ]


def computing(name: str, line: str, seconds: int) -> Job:
    return shell(name, line, seconds, Load.COMPUTES)


def linter(name: str, line: str, seconds: int, unrelated: Sequence[str]) -> Job:
    return replace(computing(name, line, seconds), inputs=Inputs(unrelated))


def simulation(name: str, program: str, command: str, seconds: int) -> Job:
    """Its seeds are fixed, so the same program gives the same result. Cargo knows which Rust sources are part of it."""
    path = f"target/debug/{program}"
    unrelated = (*MANUAL, *RUST_SOURCES, *CONSOLE, *SDKS, *DEPLOYMENTS, "openapi.yaml")
    return replace(computing(name, f"{path} {command} --jobs 1", seconds), inputs=Inputs(unrelated, [path]))
