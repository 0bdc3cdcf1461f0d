"""What a client reports about its routes, in a form that leaves the times out."""
from collections.abc import Mapping
from typing import Any, NamedTuple

from .checks import eventually
from .script import Script


class Route(NamedTuple):
    name: str
    flag: str = ""
    variant: str = ""

    @property
    def number(self) -> int:
        """Its number in `Guardian-Routes`, which is the 32-bit FNV-1a hash."""
        number = 0x811C9DC5
        for byte in "\n".join(filter(None, self)).encode():
            number = (number ^ byte) * 0x01000193 % 2**32
        return number

    def item(self, run: str = "", **past: int) -> str:
        """`run` is a number of results and their kind, such as `2 failure`. Counts that are 0 may be left out."""
        return f"{' '.join(filter(None, self))}: {run or 'no run'} after ({in_words(past)})"

    def counts(self, **counts: int) -> str:
        """`timed` is the sum of the durations' buckets. Counts that are 0 may be left out."""
        return f"{' '.join(filter(None, self))}: {in_words(counts)}"


def ask(script: Script, *routes: Route) -> None:
    script.asked_routes = [route.number for route in routes]


def hears_routes(script: Script, *items: str, unknown: tuple[Route, ...] = ()) -> None:
    """Waits for a report with exactly these items, in any order, and with the numbers of these routes as unknown."""
    def listed() -> object:
        if (routes := script.report().get("routes")) is None:
            return None
        return sorted(map(describe, routes.get("items", []))), sorted(routes.get("unknown", []))

    await_fresh_report(script)
    eventually("the items and the unknown routes", listed, (sorted(items), sorted(route.number for route in unknown)))


def hears_counts(script: Script, *counts: str) -> None:
    """Waits for a report whose items have exactly these counts, in any order."""
    await_fresh_report(script)
    eventually("the counts of the items", lambda: describe_counts(script.report()), sorted(counts))


def await_fresh_report(script: Script) -> None:
    """An earlier report may already look right, and the next one may have been under way."""
    count = len(script.reports)
    eventually("two further reports", lambda: len(script.reports) >= count + 2)


def describe(item: Mapping[str, Any]) -> str:
    run = f"{item['run']['results']} {item['run']['kind']}" if "run" in item else ""
    return route_of(item).item(run, **{kind: count for kind, count in item["past"].items() if kind != "elapsed_ms"})


def describe_counts(report: Mapping[str, Any]) -> list[str]:
    described = []
    for item in report.get("routes", {}).get("items", []):
        if counts := dict(item.get("counts", {})):
            counts["timed"] = sum(counts.pop("durations", []))
            described.append(route_of(item).counts(**counts))
    return sorted(described)


def route_of(item: Mapping[str, Any]) -> Route:
    return Route(item["name"], item.get("flag", ""), item.get("variant", ""))


def in_words(counts: Mapping[str, int]) -> str:
    return ", ".join(f"{kind}={count}" for kind, count in sorted(counts.items()) if count)
