"""A case of the drill, and the file that keeps the result of every attempt."""
import json
from collections.abc import Awaitable, Callable
from dataclasses import asdict, dataclass
from pathlib import Path

from .frameworks import GO, Framework
from .service import Service


@dataclass(frozen=True)
class Case:
    """`play` returns a summary, or raises a `Failure`."""

    topic: str
    play: Callable[[Service], Awaitable[str]]
    framework: Framework = GO
    # The change goes to a base, the config has a secret value, and another rollout is running.
    is_messy: bool = False
    runs_alone: bool = False
    # The name begins with this, or else with the framework.
    prefix: str = ""

    @property
    def name(self) -> str:
        return f"{self.prefix or self.framework.name}-{self.topic}"


@dataclass(frozen=True)
class Attempt:
    case: str
    passed: bool
    summary: str
    server_digest: str
    folder: str

    def save(self, file: Path) -> None:
        with file.open("a") as lines:
            print(json.dumps(asdict(self)), file=lines)

    def __str__(self) -> str:
        line = f"{self.case:32} {self.server_digest}  {self.summary}"
        return f"ok    {line}" if self.passed else f"FAIL  {line}\n      The logs are in {self.folder}."


def latest_attempts(file: Path) -> dict[str, Attempt]:
    lines = file.read_text().splitlines() if file.exists() else []
    attempts = (Attempt(**json.loads(line)) for line in lines)
    return {attempt.case: attempt for attempt in attempts}
