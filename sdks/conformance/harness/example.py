"""Runs the example service of an SDK."""
import itertools
import random
import subprocess
from pathlib import Path

from connection import Connection, Response
from nodes import free_port

from .checks import DEADLINE_S, eventually
from .driver import PROGRAMS, isolated_variables
from .source import Source

# An example needs a while to bind its port, so each search begins at another number.
FIRST_PORTS = itertools.count(random.randrange(21000, 24000))


class Example:
    def __init__(self, language: str, project: Source, folder: Path) -> None:
        port = free_port(next(FIRST_PORTS), [0])
        self.url, self.log = f"http://127.0.0.1:{port}", folder / f"example-{language}-{port}.log"
        variables = project.variables() | {"PORT": str(port), "GUARDIAN_TIMEOUT": str(DEADLINE_S)}
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([PROGRAMS / language / "example"], stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, cwd=folder, env=isolated_variables(folder) | variables)
        try:
            eventually(f"the status from the example (see {self.log})", lambda: self.get().status, 200)
        except BaseException:
            self.__exit__()
            raise

    def __enter__(self) -> "Example":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        try:
            self.process.wait(DEADLINE_S)
        finally:
            self.process.kill()

    def get(self) -> Response:
        with Connection(self.url, timeout_s=DEADLINE_S) as connection:
            return connection.call("GET", "/")
