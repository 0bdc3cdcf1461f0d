"""Builds the program of this tree and that of the last release, unless a variable names one, and its clients."""
import os
import shutil
import subprocess
from pathlib import Path

from releases import last_release

ROOT = Path(__file__).resolve().parents[2]
HOME = ROOT / "target/upgrade"
LANGUAGES = "go", "python", "node", "java"


def current_program() -> Path:
    if built := os.environ.get("GUARDIAN_BIN"):
        return Path(built).absolute()
    subprocess.run([ROOT / "scripts/build"], check=True)
    return ROOT / "target/debug/guardian"


def former_program() -> Path:
    """The program of the last release, built once."""
    if built := os.environ.get("GUARDIAN_FORMER_BIN"):
        return Path(built).absolute()

    commit = resolve()
    program = HOME / f"guardian-{commit[:12]}"
    if not program.exists():
        shutil.copy2(build(commit), program)
    return program


def former_drivers() -> dict[str, Path]:
    """The conformance drivers on the SDKs of the last release, by language."""
    source = former_source()

    # Built each time, because the drivers need files in the cache, which may have been deleted.
    subprocess.run([source / "scripts/sdks", "build", *LANGUAGES], check=True)
    return {language: source / "target/sdks" / language / "driver" for language in LANGUAGES}


def former_source() -> Path:
    """The files of the last release, unpacked once."""
    commit = resolve()
    source = HOME / f"source-{commit[:12]}"
    if not source.exists():
        unpack(commit, HOME / "source")
        (HOME / "source").rename(source)
    return source


def resolve() -> str:
    command = ["git", "rev-parse", "--verify", f"{last_release()}^{{commit}}"]
    commit = subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout.strip()
    if not commit:
        raise SystemExit("the previous release is not in this clone: git fetch --unshallow")
    return commit


def unpack(commit: str, source: Path) -> None:
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    archive = subprocess.Popen(["git", "archive", commit], cwd=ROOT, stdout=subprocess.PIPE)
    subprocess.run(["tar", "-x", "-C", str(source)], stdin=archive.stdout, check=True)


def build(commit: str) -> Path:
    source = HOME / "source"
    unpack(commit, source)

    environment = {**os.environ, "CARGO_TARGET_DIR": str(HOME / "build"), "CARGO_PROFILE_DEV_DEBUG": "0"}
    subprocess.run(["cargo", "build", "--locked", "--package", "guardian"], cwd=source, env=environment, check=True)
    return HOME / "build/debug/guardian"
