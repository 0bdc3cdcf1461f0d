"""Runs the example service of an SDK."""
import subprocess
from pathlib import Path

from connection import Connection, Response

from .checks import DEADLINE_S, eventually
from .driver import PATIENCE, PROGRAMS, isolated_variables
from .ports import PortBlock
from .source import Source


class Example:
    def __init__(self, language: str, project: Source, folder: Path) -> None:
        self._ports = PortBlock([0])
        port = self._ports.first
        self.url, self.log = f"http://127.0.0.1:{port}", folder / f"example-{language}-{port}.log"
        variables = project.variables() | PATIENCE | {"PORT": str(port), "GUARDIAN_TIMEOUT": str(DEADLINE_S)}
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([PROGRAMS / language / "example"], stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, cwd=folder, env=isolated_variables(folder) | variables)
        try:
            eventually(f"the status from the example (see {self.log})", lambda: self.get().status, 200)
        except BaseException:
            self.__exit__()
            raise

    def __enter__(self) -> Example:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        try:
            self.process.wait(DEADLINE_S)
        finally:
            self.process.kill()
            self._ports.close()

    def get(self) -> Response:
        with Connection(self.url, timeout_s=DEADLINE_S) as connection:
            return connection.call("GET", "/")
