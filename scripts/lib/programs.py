"""Builds the program of this tree and that of an earlier release, unless a variable names one."""
import os
import shutil
import subprocess
from pathlib import Path

from releases import releases

ROOT = Path(__file__).resolve().parents[2]
HOME = ROOT / "target/upgrade"


def current_program() -> Path:
    if built := os.environ.get("GUARDIAN_BIN"):
        return Path(built).absolute()
    subprocess.run([ROOT / "scripts/build"], check=True)
    return ROOT / "target/debug/guardian"


def former_program(commit: str | None = None) -> Path:
    """The program of a commit, built once. The default is the newest release."""
    if built := os.environ.get("GUARDIAN_FORMER_BIN"):
        if commit:
            raise SystemExit("give either --from or GUARDIAN_FORMER_BIN")
        return Path(built).absolute()

    command = ["git", "rev-parse", "--verify", f"{commit or releases()[0].commit}^{{commit}}"]
    commit = subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout.strip()
    if not commit:
        raise SystemExit("the previous release is not in this clone: git fetch --unshallow")

    program = HOME / f"guardian-{commit[:12]}"
    if not program.exists():
        shutil.copy2(build(commit), program)
    return program


def build(commit: str) -> Path:
    source = HOME / "source"
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    archive = subprocess.Popen(["git", "archive", commit], cwd=ROOT, stdout=subprocess.PIPE)
    subprocess.run(["tar", "-x", "-C", str(source)], stdin=archive.stdout, check=True)

    environment = {**os.environ, "CARGO_TARGET_DIR": str(HOME / "build"), "CARGO_PROFILE_DEV_DEBUG": "0"}
    subprocess.run(["cargo", "build", "--locked", "--package", "guardian"], cwd=source, env=environment, check=True)
    return HOME / "build/debug/guardian"
