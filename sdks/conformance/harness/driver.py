"""The runner's side of the driver protocol, which README.md describes."""
import contextlib
import itertools
import json
import os
import queue
import signal
import subprocess
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .checks import DEADLINE_S, Failure, eventually

PROGRAMS = Path(os.environ.get("GUARDIAN_SDK_PROGRAMS") or Path(__file__).resolve().parents[3] / "target/sdks")
NUMBERS = itertools.count(1)
# Makes each time after which an SDK gives up longer than a wait of the runner.
PATIENCE = {"GUARDIAN_TEST_PATIENCE": "1000"}


def isolated_variables(folder: Path) -> dict[str, str]:
    """The variables of this process, without the user's cluster, cache and proxy."""
    kept = {name: value for name, value in os.environ.items()
            if not name.startswith(("GUARDIAN_", "PYTHONPATH")) and not name.lower().endswith("_proxy")}
    return kept | {"GUARDIAN_CACHE_DIR": str(folder / "cache"), "TMPDIR": str(folder)}


class DriverGone(Exception):
    """The driver has ended or does not answer, so that no wait can succeed."""


class Driver:
    """A driver process. Several threads may use it. Drivers with the same `folder` share their temporary files."""

    def __init__(self, language: str, folder: Path, variables: Mapping[str, str] | None = None,
                 programs: Path = PROGRAMS) -> None:
        self.log = folder / f"{language}-{next(NUMBERS)}.log"
        self.variables = variables or {}
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [programs / language / "driver"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                env={**isolated_variables(folder), **self.variables}, start_new_session=True)
        assert self.process.stdin and self.process.stdout
        self._input, self._output = self.process.stdin, self.process.stdout
        self._writing = threading.Lock()
        self._waiting: dict[int, queue.SimpleQueue[Any]] = {}
        self._end = ""
        threading.Thread(target=self._read, daemon=True).start()

    def __enter__(self) -> Driver:
        return self

    def __exit__(self, *_: object) -> None:
        with contextlib.suppress(OSError):
            if self.process.returncode is None:
                os.killpg(self.process.pid, signal.SIGKILL)
            self._input.close()
        self.process.wait(DEADLINE_S)

    def client(self) -> Client:
        return Client(self)

    def logged(self) -> str:
        return self.log.read_text(errors="replace")

    def cpu_s(self) -> float:
        user, system = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def exits(self) -> None:
        """Ends the input, and checks that the process exits by itself."""
        self._input.close()
        eventually("the exit status after the end of the input", self.process.poll, 0)

    def request(self, command: Mapping[str, object]) -> Any:
        number = next(NUMBERS)
        answers = self._waiting[number] = queue.SimpleQueue()
        with self._writing, contextlib.suppress(BrokenPipeError, ValueError):
            self._input.write(json.dumps({"id": number, **command}).encode() + b"\n")
            self._input.flush()
        with contextlib.suppress(queue.Empty):
            # Longer than the timeout of a start, whose error says more.
            if answer := answers.get(not self._end, DEADLINE_S + 10):
                return answer
        raise DriverGone(f"`{command['op']}`: the driver {self._end or 'does not answer'}; see {self.log}")

    def _read(self) -> None:
        for line in self._output:
            try:
                answer = json.loads(line)
                self._waiting.pop(answer["id"]).put(answer)
            except (ValueError, KeyError, TypeError):
                self._end = f"wrote {line!r:.200}"
                break
        self._end = self._end or "has ended"
        for answers in list(self._waiting.values()):
            answers.put(None)


class Client:
    """One client of the SDK in a driver."""

    def __init__(self, driver: Driver) -> None:
        self.driver, self.name = driver, f"c{next(NUMBERS)}"

    def request(self, op: str, **fields: object) -> Any:
        return self.driver.request({"op": op, "client": self.name, **fields})

    def call(self, op: str, **fields: object) -> Any:
        answer = self.request(op, **fields)
        if answer.get("error") is not None:
            raise Failure(f"`{op}` failed: {answer['error']:.600}")
        return answer.get("value")

    def fails(self, op: str, **fields: object) -> str:
        """Returns the message of the expected error."""
        answer = self.request(op, **fields)
        if answer.get("error") is None:
            raise Failure(f"`{op}`: expected an error, saw {answer!r:.600}")
        return str(answer["error"])

    def bind(self, *keys: str) -> Client:
        for key in keys:
            self.call("bind", key=key)
        return self

    def max(self, key: str) -> int:
        return int(self.call("get", key=key)["max"])

    def at_start(self, key: str) -> int:
        return int(self.call("at_start", key=key)["max"])

    def dies(self, message: str) -> None:
        self.call("die", message=message)
        eventually("the process has ended with a failure", lambda: bool(self.driver.process.poll()))

    def note(self, key: str) -> str:
        return str(self.call("get", key=key)["note"])

    def snapshot(self) -> dict[str, int]:
        return {key: int(value["max"]) for key, value in self.call("snapshot")["values"].items()}

    def calls(self, key: str) -> list[int]:
        return [int(value) for called, value in self.call("calls") if called == key]

    def runs(self, key: str, expected: int) -> None:
        eventually(f"`max` of {key}", lambda: self.max(key), expected)
