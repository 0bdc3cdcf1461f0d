"""The form of a report, which scripted nodes check in every case."""
import re
from collections.abc import Iterator
from typing import Any

from .source import reasons

KEY_LISTS = {"held_back", "unused", "needs_restart", "at_start", "used"}
FIELDS = KEY_LISTS | {"boot_id", "applied_revision", "keys", "prefixes", "labels", "rejected", "changes", "consumers",
                      "sdk", "pending", "health", "stopping", "signals", "measures", "held_back_since", "crash",
                      "routes", "uses_more"}
LENGTHS_MAX = {"rejected": 16, "changes": 16, "pending": 16, "boot_id": 64, "held_back": 16, "unused": 100,
               "needs_restart": 16, "at_start": 100, "used": 200}
SIGNALS_MAX = 8
WORK_COUNTERS = ("started", "finished", "failed", "client_errors", "throttled")
DURATION_BUCKETS = 30
ROUTE_LISTS_MAX = {"items": 240, "unknown": 16}
ITEMS_WITHOUT_COUNTS_MAX = 40
ROUTE_TEXT_BYTES_MAX = {"name": 160, "flag": 255, "variant": 64}
PAST_FIELDS = {"elapsed_ms", "successes", "redirects", "client_errors", "failures"}
COUNTED_KINDS = {"successes", "redirects", "client_errors", "throttled", "failures"}
RUN_FIELDS = {"kind", "results", "began_ms", "last_ms"}


def report_faults(report: dict[str, Any]) -> Iterator[str]:
    """What a report must not have."""
    for name in report.keys() - FIELDS:
        yield f"a report has the unknown field {name}"
    for name, limit in LENGTHS_MAX.items():
        if len(report.get(name, [])) > limit:
            yield f"`{name}` of a report is longer than {limit}"
    if len(report.get("signals", {}).keys() - {"job", "flags"}) > SIGNALS_MAX:
        yield f"a report has more than {SIGNALS_MAX} signals beside `job` and `flags`"
    for name in report.keys() & KEY_LISTS:
        if not report[name] or report[name] != sorted(set(report[name])):
            yield f"`{name}` of a report is empty or not sorted"
    for reason in (*reasons(report).values(), report.get("health", {}).get("reason") or "", report.get("crash", "")):
        if re.search("[\x00-\x1f\ud800-\udfff]", reason) or len(reason.encode()) > 500:
            yield f"a reason is not one line of at most 500 bytes: {reason!r:.100}"
    if report.get("uses_more", True) is not True:
        yield "`uses_more` of a report is present and not true"
    if "measures" in report:
        yield from measure_faults(report["measures"])
    if "logs" in report.get("signals", {}):
        yield from log_faults(report["signals"]["logs"], report.get("measures", {}))
    if "routes" in report:
        yield from route_faults(report["routes"])


def measure_faults(measures: dict[str, Any]) -> Iterator[str]:
    if measures.keys() - {"cpu_ms", "work"} != {"uptime_ms"}:
        yield f"`measures` has the fields {sorted(measures)}"
    if not is_count(measures.get("uptime_ms")) or not is_count(measures.get("cpu_ms", 0)):
        yield "a time in `measures` is no whole number"
    if "work" not in measures:
        return

    work = dict(measures["work"])
    durations = work.pop("durations", [])
    if work.keys() != {*WORK_COUNTERS, "oldest_open_ms"} or len(durations) != DURATION_BUCKETS:
        yield f"`work` has the fields {sorted(work)} and {len(durations)} durations"
    elif not all(map(is_count, [*work.values(), *durations])):
        yield "a counter in `work` is no whole number"
    elif work["failed"] > work["finished"]:
        yield "more work has failed than has finished"
    elif not sum(durations) + work["client_errors"] + work["throttled"] <= work["finished"] <= work["started"]:
        yield f"`work` is not one consistent reading: {measures['work']}"


def log_faults(logs: dict[str, int], measures: dict[str, Any]) -> Iterator[str]:
    good = measures.get("work", {}).get("finished", 0) + measures.get("uptime_ms", 0) // 1000
    if logs["total"] != logs["bad"] + good:
        yield "the total of the signal `logs` is not the sum of its errors, the finished work and the seconds of uptime"


def route_faults(routes: dict[str, Any]) -> Iterator[str]:
    for name, members in routes.items():
        if name not in ROUTE_LISTS_MAX or len(members) > ROUTE_LISTS_MAX[name]:
            yield f"`{name}` of `routes` is unknown or too long"
    if not all(is_count(number) and number < 2**32 for number in routes.get("unknown", [])):
        yield f"`unknown` of `routes` is {routes['unknown']}"
    items = routes.get("items", [])
    uncounted = sum("counts" not in item for item in items)
    if uncounted > ITEMS_WITHOUT_COUNTS_MAX or 0 < uncounted < len(items):
        yield f"{uncounted} of {len(items)} items of `routes` have no `counts`"
    for item in items:
        if not is_route_item(item):
            yield f"an item of `routes` is malformed: {item}"


def is_route_item(item: dict[str, Any]) -> bool:
    if item.keys() - {"flag", "variant", "run", "counts"} != {"name", "past", "last_call_ms"}:
        return False
    texts = {name: item[name] for name in item.keys() & ROUTE_TEXT_BYTES_MAX}
    are_lines = all(re.fullmatch("[^\x00-\x1f\ud800-\udfff]+", text)
                    and len(text.encode()) <= ROUTE_TEXT_BYTES_MAX[name] for name, text in texts.items())
    past = item["past"]
    return (are_lines and ("flag" in item) == ("variant" in item) and past.keys() == PAST_FIELDS
            and all(map(is_count, [*past.values(), item["last_call_ms"]]))
            and ("run" not in item or is_run(item["run"])) and ("counts" not in item or are_counts(item["counts"])))


def are_counts(counts: dict[str, Any]) -> bool:
    if counts.keys() != {*COUNTED_KINDS, "durations"} or not isinstance(durations := counts["durations"], list):
        return False
    return (all(map(is_count, [*(counts[kind] for kind in COUNTED_KINDS), *durations]))
            and len(durations) <= DURATION_BUCKETS and durations[-1:] != [0]
            and sum(durations) <= counts["successes"] + counts["redirects"])


def is_run(run: dict[str, Any]) -> bool:
    return (run.keys() == RUN_FIELDS and run["kind"] in ("failure", "client_error", "redirect")
            and all(is_count(run[name]) for name in RUN_FIELDS - {"kind"})
            and run["results"] > 0 and run["began_ms"] >= run["last_ms"])


def is_count(value: object) -> bool:
    return isinstance(value, int) and value >= 0
