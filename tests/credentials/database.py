"""A PostgreSQL server that demands a password."""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

# PostgreSQL does not run as root.
OWNER = "postgres" if os.geteuid() == 0 else None


def programs():
    found = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    if not found:
        raise SystemExit("PostgreSQL is missing: put initdb on the PATH")
    return Path(found).resolve().parent


def query(url, statement):
    return subprocess.run([programs() / "psql", url, "-c", statement], capture_output=True, text=True, timeout=60)


class Database:
    def __init__(self, port):
        self.port = port
        self.password = "first-password"
        self.folder = Path(tempfile.mkdtemp())

    def __enter__(self):
        (self.folder / "password").write_text(self.password)
        if OWNER:
            shutil.chown(self.folder, OWNER)
            shutil.chown(self.folder / "password", OWNER)
        self.run("initdb", "--username=guardian", "--pwfile=password", "--auth=scram-sha-256", "-E", "UTF8")
        self.run("pg_ctl", "start", "--log=log", f"--options=-h 127.0.0.1 -p {self.port} -k {self.folder}")
        return self

    def __exit__(self, *_):
        self.run("pg_ctl", "stop", "--mode=immediate")
        shutil.rmtree(self.folder)

    def run(self, program, *arguments):
        subprocess.run([programs() / program, "-D", "data", *arguments], cwd=self.folder, user=OWNER, check=True,
                       stdout=subprocess.DEVNULL, timeout=120)

    def url(self):
        return f"postgres://guardian:{self.password}@127.0.0.1:{self.port}/postgres"

    def change_password(self, password):
        query(self.url(), f"ALTER ROLE guardian PASSWORD '{password}'").check_returncode()
        self.password = password
