"""A released program as the only member of a cluster, and its files."""
import hashlib
import os
import shutil
import subprocess
from pathlib import Path

from released_api import WAIT_S, Api, wait
from released_keys import write_secrets
from released_users import BOOTSTRAP_TOKEN


def past_clock() -> dict[str, str]:
    """The environment variables of a process whose wall clock is two days behind."""
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    if not library:
        raise SystemExit("libfaketime is missing: `scripts/test --only-setup` installs it")
    return os.environ | {"LD_PRELOAD": str(library), "FAKETIME": "-2d", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


class Node:
    """It first runs two days in the past, so that retentions can expire."""

    def __init__(self, program: Path, home: Path, port: int, postgres: str | None, backups: dict[str, str]) -> None:
        """`backups` are the settings of scheduled backups, if any."""
        self.program, self.folder, self.postgres = program, home / "n1", postgres
        member = f"n1=127.0.0.1:{port + 1}=http://127.0.0.1:{port}"
        init = [str(program), "init", "--cluster-id", "released", "--out", str(home), "--member", member]
        printed = subprocess.check_output(init, text=True, env=past_clock())
        self.api = Api(port, next(word for word in printed.split() if word.startswith("gdn_")))
        write_secrets(self.folder / "secrets")
        (self.folder / "database").touch(0o600)
        (self.folder / "database").write_text(postgres or "sqlite:identity.db")
        # The test uses the first settings too.
        self.settings = {"identity.bcrypt_cost": "10", "identity.registration": "invitation",
                         "identity.bootstrap_token_sha256": hashlib.sha256(BOOTSTRAP_TOKEN.encode()).hexdigest()}
        self.local_settings = {"identity.database_file": "database", "http.listen": f"127.0.0.1:{port}",
                               "peer.listen": f"127.0.0.1:{port + 1}", "log.filter": "warn",
                               "shutdown.lame_duck_ms": "0", **backups}
        self.process = self.spawn(past_clock())

    def command(self, name: str) -> list[str | Path]:
        options = [f"--set={key}={value}" for key, value in (self.settings | self.local_settings).items()]
        return [self.program, name, "--config", self.folder / "guardian.toml", *options]

    def spawn(self, environment: dict[str, str] | None = None) -> subprocess.Popen[bytes]:
        return subprocess.Popen(self.command("server"), env=environment)

    def start(self, environment: dict[str, str] | None = None) -> None:
        """Starts the node, by default at the real time."""
        self.process = self.spawn(environment)
        wait("the node is ready again", self.is_settled)

    def stop(self) -> None:
        self.process.terminate()
        if self.process.wait(WAIT_S) != 0:
            raise SystemExit(f"the node stopped with {self.process.returncode}")

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise SystemExit(f"the node exited with {self.process.returncode}")
        try:
            return self.api.raw("GET", "/readyz", None, {}).status == 200
        except ConnectionError:
            return False

    def is_settled(self) -> bool:
        """Whether the node is ready and the audit has all its changes."""
        if not self.is_ready():
            return False
        metrics = self.api.raw("GET", "/metrics", None, self.api.authorised(None)).text
        return "guardian_audit_lag_revisions 0" in metrics.splitlines()

    def checkpoint_time(self) -> int:
        return (self.folder / "data/state.redb").stat().st_mtime_ns

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def copy_to(self, target: Path) -> None:
        shutil.copytree(self.folder / "data", target / "data", ignore=shutil.ignore_patterns("reserve"))
        self.copy_database_to(target)

    def copy_database_to(self, target: Path) -> None:
        target.mkdir(parents=True, exist_ok=True)
        for file in self.folder.glob("identity.db*"):
            shutil.copy(file, target)
        if self.postgres:
            dump = subprocess.check_output(["pg_dump", "--no-owner", "--no-privileges", self.postgres], text=True)
            # Older versions of psql do not know these two commands.
            lines = (line for line in dump.splitlines(True) if not line.startswith(("\\restrict", "\\unrestrict")))
            (target / "identity.sql").write_text("".join(lines))
