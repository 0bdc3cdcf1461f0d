"""Rolls harmful and harmless changes out to applications and proxies, and judges by what their callers saw.

It installs and builds what the chosen cases need. GUARDIAN_BIN=FILE uses that server instead of building one.
Results and logs are in target/drill.
"""
import argparse
import asyncio
import fnmatch
import hashlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from drills import (
    harmless,
    harms,
    outage_harmless,
    outage_harms,
    plain_changes,
    proxies,
    small_harmless,
    small_harms,
    start_values,
)
from harness.checks import Failure
from rig.case import Attempt, Case, latest_attempts
from rig.server import DevServer, Operator
from rig.service import Service

# The longest come first.
CASES = (outage_harmless.CASES + small_harmless.CASES + outage_harms.CASES + proxies.CASES + small_harms.CASES
         + harmless.CASES + harms.CASES + plain_changes.CASES + start_values.CASES)
OUT = Path("target/drill").resolve()
RESULTS = OUT / "results.jsonl"


async def attempt(case: Case, server: DevServer, digest: str) -> Attempt:
    folder = server.home / case.name
    folder.mkdir()
    try:
        operator = Operator(await asyncio.to_thread(server.project, case.name), folder)
        async with Service(case.framework, operator, case.is_messy) as service:
            try:
                summary = await case.play(service)
            except Failure:
                environment = service.variables.get("GUARDIAN_ENVIRONMENT", "default")
                instances = await operator.get(f"environments/{environment}/instances")
                (folder / "instances.json").write_text(json.dumps(instances, indent=1))
                raise
    except Exception as error:
        return Attempt(case.name, False, str(error) if isinstance(error, Failure) else repr(error), digest, str(folder))
    return Attempt(case.name, True, summary, digest, str(folder))


async def play(cases: list[Case], server: DevServer, jobs: int) -> None:
    with server.program.open("rb") as program:
        digest = hashlib.file_digest(program, "sha256").hexdigest()[:8]
    places = asyncio.Semaphore(jobs)

    async def play_one(case: Case) -> None:
        async with places:
            result = await attempt(case, server, digest)
        result.save(RESULTS)
        print(result, flush=True)

    await asyncio.gather(*(play_one(case) for case in cases if not case.runs_alone))
    for case in cases:
        if case.runs_alone:
            await play_one(case)


def build(cases: list[Case]) -> Path:
    """Returns the server's program."""
    program = os.environ.get("GUARDIAN_BIN")
    commands: list[tuple[str, ...]] = [] if program else [("scripts/build",)]
    commands += sorted({case.framework.build_command() for case in cases})
    for command in commands:
        print("drill:", *command, flush=True)
        if subprocess.run(command).returncode != 0:
            sys.exit(f"drill: {' '.join(command)} failed")
    return Path(program or "target/debug/guardian").resolve()


def matches(case: Case, pattern: str) -> bool:
    return pattern == case.framework.language or fnmatch.fnmatch(case.name, pattern)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/drill", description=__doc__)
    parser.add_argument("patterns", nargs="*", default=["*"], metavar="CASE",
                        help="a name, a pattern such as '*-hang', a language, or 'proxy'; by default all cases")
    parser.add_argument("--list", action="store_true", help="print the cases with their last results, and run none")
    parser.add_argument("--resume", action="store_true", help="leave out the cases whose last attempt passed")
    parser.add_argument("--jobs", type=int, default=24, help="how many cases run at once (default: %(default)s)")
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    for pattern in options.patterns:
        if not any(matches(case, pattern) for case in CASES):
            parser.error(f"no case matches {pattern}; see --list")
    return options


def not_passed(cases: list[Case]) -> list[Case]:
    passed = {it.case for it in latest_attempts(RESULTS).values() if it.passed}
    return [case for case in cases if case.name not in passed]


def main() -> None:
    options = parse_options()
    chosen = [case for case in CASES if any(matches(case, pattern) for pattern in options.patterns)]
    if options.list:
        attempts = latest_attempts(RESULTS)
        for case in chosen:
            print(attempts.get(case.name, f"      {case.name}"))
        return

    began = time.monotonic()
    if cases := not_passed(chosen) if options.resume else chosen:
        program = build(cases)
        OUT.mkdir(parents=True, exist_ok=True)
        home = Path(tempfile.mkdtemp(prefix=time.strftime("%m%d-%H%M-"), dir=OUT))
        print(f"drill: running {len(cases)} of {len(CASES)} cases in {home}", flush=True)
        server = DevServer(program, home)
        with server:
            asyncio.run(play(cases, server, options.jobs))

    failed = [case.name for case in not_passed(chosen)]
    print(f"drill: {len(chosen) - len(failed)} of {len(chosen)} cases pass, after {time.monotonic() - began:.0f} s")
    if failed:
        sys.exit(f"drill: failed: {' '.join(failed)}")


if __name__ == "__main__":
    if sys.hexversion < 0x030F0000:
        sys.exit("drill: Python 3.15 or later is needed")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        main()
    except KeyboardInterrupt:
        sys.exit("drill: interrupted; continue with --resume")
