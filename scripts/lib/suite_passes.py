"""Remembers which jobs `.ci/run` has passed on this machine, so that it need not repeat them with the same inputs.

Only a job with `inputs` takes part: a linter, a check of files or a simulation, but never a test. Its fingerprint
covers its command, its files, the machine, the programs that these jobs use, and the variables that steer them.
"""

from __future__ import annotations

import hashlib
import os
import platform
import shutil
import subprocess
import time
from collections.abc import Sequence
from fnmatch import fnmatchcase
from pathlib import Path

from suite_queue import Inputs, Job, JobResult

# The programs that come from the machine. The scripts pin all others, and the scripts are inputs.
TOOLS = (
    "bash --version",
    "cargo --version",
    "cargo clippy --version",
    "cc --version",
    "getconf GNU_LIBC_VERSION",
    "git --version",
    "go version",
    "helm version",
    "java -version",
    "micromamba --version",
    "mvn --version",
    "node --version",
    "npm --version",
    "promtool --version",
    "python3 --version",
    "rustc -vV",
    "shellcheck --version",
    "systemd-analyze --version",
)
TOOL_SECONDS_MAX = 120
VARIABLES = (
    "CARGO*", "CC", "CFLAGS", "CGO*", "CLIPPY*", "ESLINT*", "GO*", "GUARDIAN*", "HELM*", "JAVA*", "JDK*", "MAVEN*",
    "MYPY*", "NODE*", "NPM*", "npm*", "PYTHON*", "RUFF*", "RUST*", "SHELLCHECK*", "TF_*", "TOKIO*", "UPDATE", "VITE*",
)
# scripts/test sets these to paths in the clone. No job with inputs runs the program or depends on the others.
PATH_VARIABLES = ("GUARDIAN_BIN", "GUARDIAN_LEAKS_DIR", "GUARDIAN_SKIPS", "GUARDIAN_TEST_TIMES")
KEPT_SECONDS = 30 * 24 * 3600


class PassedJobs:
    """A folder with an empty file for each pass, which is named after the job and its fingerprint."""

    def __init__(self, folder: Path, root: Path, began: float) -> None:
        """`began` is the time at which the build began."""
        self.folder = folder
        self.root = root
        self.began = began
        self.machine = describe_machine(root)
        self.records: dict[str, Path] = {}

        folder.mkdir(parents=True, exist_ok=True)
        for record in folder.iterdir():
            if record.stat().st_mtime < time.time() - KEPT_SECONDS:
                record.unlink(missing_ok=True)

    def has(self, job: Job) -> bool:
        """Call it before the job runs."""
        if job.inputs is None:
            return False
        self.records[job.name] = self.record_of(job, self.files(job.inputs))
        return self.records[job.name].exists()

    def add(self, result: JobResult) -> None:
        """Records a pass, unless the job may have checked something other than its present inputs, or only a part."""
        job = result.job
        if job.inputs is None or result.failure or "skipped: " in result.log.read_text(errors="replace"):
            return

        files = self.files(job.inputs)
        record = self.record_of(job, files)
        is_untouched = all((self.root / name).lstat().st_ctime < self.began for name in files)
        if is_untouched and record == self.records.get(job.name):
            record.touch()

    def files(self, inputs: Inputs) -> list[str]:
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        listed = subprocess.check_output(command, cwd=self.root, text=True).split("\0")
        names = {name for name in listed if name and not matches(name, inputs.unrelated)}

        for program in inputs.programs:
            names |= sources_of(self.root / program, self.root)
        return sorted(name for name in names if os.path.lexists(self.root / name))

    def record_of(self, job: Job, files: Sequence[str]) -> Path:
        # Another clone has the same job under another path.
        command = repr((job.command, job.variables)).replace(str(self.root), "")
        lines = [self.machine, command, *(f"{name!r} {describe_file(self.root / name)}" for name in files)]
        fingerprint = hashlib.sha256("\n".join(lines).encode()).hexdigest()
        return self.folder / f"{job.name.replace(' ', '-')}-{fingerprint}"


def matches(name: str, patterns: Sequence[str]) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def sources_of(program: Path, root: Path) -> set[str]:
    """The files of the workspace from which cargo has built a program, by its own list."""
    _, _, listed = program.with_suffix(".d").read_text().partition(": ")
    paths = (Path(word.replace("\0", " ")).resolve() for word in listed.replace("\\ ", "\0").split())
    sources = {os.path.relpath(path, root) for path in paths if path.is_file()}
    if not sources:
        raise SystemExit(f"cargo lists no sources of {program}")
    return sources


def describe_file(path: Path) -> str:
    link = os.readlink(path) if path.is_symlink() else ""
    content = hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else ""
    return f"{content} {os.access(path, os.X_OK)} {link}"


def describe_machine(root: Path) -> str:
    identity = Path("/etc/machine-id")
    lines = [platform.platform(), (identity.read_text() if identity.exists() else "") or platform.node()]

    for name, value in sorted(os.environ.items()):
        if matches(name, VARIABLES) and name not in PATH_VARIABLES:
            lines.append(f"{name}={value!r}")

    # Cargo also reads the settings of the user, which may add flags.
    settings = Path(os.environ.get("CARGO_HOME") or Path.home() / ".cargo") / "config.toml"
    lines.append(describe_file(settings))

    for command in map(str.split, TOOLS):
        if path := shutil.which(command[0]):
            done = subprocess.run(command, cwd=root, capture_output=True, text=True, timeout=TOOL_SECONDS_MAX)
            lines += [path, done.stdout, done.stderr]
    return "\n".join(lines)
