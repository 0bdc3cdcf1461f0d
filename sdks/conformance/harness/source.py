"""What scripted nodes and a real project have in common: a client reads from them, and reports to them."""
from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any

from .checks import eventually


class Source(ABC):
    urls: list[str]
    name: str
    token: str
    revision: int

    @abstractmethod
    def report(self) -> dict[str, Any]:
        """The newest report of the only instance. Empty before the first."""

    def options(self) -> dict[str, object]:
        return {"servers": self.urls, "project": self.name, "token": self.token}

    def variables(self) -> dict[str, str]:
        return {"GUARDIAN_SERVER": ",".join(self.urls), "GUARDIAN_PROJECT": self.name, "GUARDIAN_TOKEN": self.token}

    def hears(self, applied: Sequence[int] = (), rejected: Sequence[int | str] = (),
              pending: Sequence[int] = ()) -> None:
        """Waits for a report of the last change with exactly these verdicts on candidates (ids) and configs (keys)."""
        def verdicts() -> object:
            report = self.report()
            return {
                "applied": {item["id"] for item in report.get("changes", []) if item["state"] == "applied"},
                "rejected": set(reasons(report)), "pending": set(report.get("pending", [])),
                # The report of a pending candidate may come before the revision is applied.
                "current": bool(pending) or report.get("applied_revision", -1) >= self.revision,
            }

        eventually("the report", verdicts,
                   {"applied": set(applied), "rejected": set(rejected), "pending": set(pending), "current": True})

    def hears_health(self, state: str) -> None:
        eventually("the reported health", lambda: self.report().get("health", {}).get("state"), state)

    def hears_keys(self, field: str, *keys: str) -> None:
        eventually(f"`{field}` of the report", lambda: self.report().get(field, []), list(keys))

    def hears_signal(self, name: str, total: int, bad: int) -> None:
        eventually(f"the signal {name}", lambda: self.report().get("signals", {}).get(name, {"total": 0, "bad": 0}),
                   {"total": total, "bad": bad})

    def hears_work(self, **expected: int) -> None:
        """Waits for exactly these counters, with all others at zero. `timed` is the sum of the durations' buckets."""
        def counters() -> object:
            if not (work := self.work()):
                return None
            work["timed"] = sum(work.pop("durations"))
            return {name: count for name, count in work.items() if count and name != "oldest_open_ms"}

        eventually("the reported work", counters, expected)

    def work(self) -> dict[str, Any]:
        return dict(self.report().get("measures", {}).get("work", {}))

    def reason(self, rejected: int | str) -> str:
        return reasons(self.report()).get(rejected, "")


def observed_signals(report: dict[str, Any]) -> dict[str, Any]:
    """The signals without `logs`, which only some SDKs count by themselves, and whose total grows with time."""
    return {name: counts for name, counts in report.get("signals", {}).items() if name != "logs"}


def reasons(report: dict[str, Any]) -> dict[int | str, str]:
    configs = {item["key"]: item["reason"] for item in report.get("rejected", [])}
    return configs | {item["id"]: item.get("reason", "") for item in report.get("changes", [])
                      if item["state"] == "rejected"}
