"""Finds the route of a call. Callers choose paths, so every table here is bounded. It has no clock and no lock."""

import math
from collections import OrderedDict
from typing import Any
from zlib import crc32

from ._route_call import RouteCall, printable, segments_name
from ._tally import CLIENT_ERROR, MEMORY_SECONDS, REDIRECT, RESULTS_MIN, SUCCESS, Result, Tally

METHODS = frozenset(("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"))
ROUTES_MAX = 200
UNEARNED_MAX = 200
PROBES_MAX = 8
PATHS_MAX = 1000


class RouteIndex:
    def __init__(self) -> None:
        self.routes: dict[str, Tally] = {}
        #: The segments that are no route yet, the oldest first.
        self._unearned: OrderedDict[str, Tally] = OrderedDict()
        #: The names of routes by the hashes of the requests that they have matched, the last used last.
        self._paths: OrderedDict[int, str] = OrderedDict()
        self._has_seen_pattern = False
        #: Until then, no route can have become idle.
        self._full_until = -math.inf

    def find(self, call: RouteCall, result: Result, now: float) -> Tally | None:
        """Return the route that must count a result, if there is one."""
        if call.origin == "http":
            return self._find_request(call, result, now) if call.method in METHODS else None
        if call.origin == "job":
            return self._route(f"job {call.target}" if call.target else "job", now)
        if call.origin == "probe":
            return self._find_probe(printable(f"probe {call.target}"), result.kind, now)
        name = printable(f"gRPC {call.target.removeprefix('/')}")
        return self._route(name, now) if call.is_earned else self.routes.get(name)

    def tallies(self) -> list[Tally]:
        return [*self.routes.values(), *self._unearned.values()]

    def dump(self, now: float) -> dict[str, Any]:
        return {
            "routes": [tally.dump(now) for tally in self.routes.values()],
            "unearned": [tally.dump(now) for tally in self._unearned.values()],
            "paths": list(self._paths.items()),
        }

    @classmethod
    def load(cls, saved: Any, saved_at: float) -> RouteIndex:
        index = cls()
        index.routes.update((entry["name"], Tally.load(entry, saved_at)) for entry in saved["routes"])
        index._unearned.update((entry["name"], Tally.load(entry, saved_at)) for entry in saved["unearned"])
        index._paths.update(saved["paths"])
        index._has_seen_pattern = bool(index._paths)
        return index

    def _find_request(self, call: RouteCall, result: Result, now: float) -> Tally | None:
        paths = self._paths
        if call.pattern is not None or paths:
            # Unlike `hash`, this is the same in the next process.
            digest = crc32((call.method + call.target).encode("utf-8", "replace"))
            if call.pattern is not None:
                self._has_seen_pattern = True
                name = f"{call.method} {call.pattern}"
                if route := self.routes.get(name) or self._route(name, now):
                    paths[digest] = route.name
                    paths.move_to_end(digest)
                    if len(paths) > PATHS_MAX:
                        paths.popitem(last=False)
                return route
            if digest in paths:
                paths.move_to_end(digest)
                return self._route(paths[digest], now)

        if self._has_seen_pattern:
            return None
        name = segments_name(call.method, call.target)
        return self.routes.get(name) or self._earn(name, result, now)

    def _earn(self, name: str, result: Result, now: float) -> Tally | None:
        """Return the route if this result makes it one. Otherwise count the result here."""
        tally = self._unearned.get(name)
        if tally is None:
            tally = self._unearned[name] = Tally(name, now)
            if len(self._unearned) > UNEARNED_MAX:
                self._unearned.popitem(last=False)
        elif result.kind < CLIENT_ERROR:
            counts = tally.past(now).counts
            if counts[SUCCESS] + counts[REDIRECT] + 1 >= RESULTS_MIN and self._make_room(now):
                self.routes[name] = self._unearned.pop(name)
                return tally
        tally.add(result, now, changed_at=-math.inf)
        return None

    def _find_probe(self, name: str, kind: int, now: float) -> Tally | None:
        if name in self.routes or kind >= CLIENT_ERROR:
            return self.routes.get(name)
        probes = [route for route in self.routes.values() if route.name.startswith("probe ")]
        if len(probes) >= PROBES_MAX and self._drop_idlest(probes, now) > now:
            return None
        return self._route(name, now)

    def _route(self, name: str, now: float) -> Tally | None:
        if name not in self.routes:
            name = printable(name)
            if name not in self.routes and self._make_room(now):
                self.routes[name] = Tally(name, now)
        return self.routes.get(name)

    def _make_room(self, now: float) -> bool:
        if len(self.routes) >= ROUTES_MAX and now >= self._full_until:
            self._full_until = self._drop_idlest(list(self.routes.values()), now)
        return len(self.routes) < ROUTES_MAX

    def _drop_idlest(self, routes: list[Tally], now: float) -> float:
        """Drop the route with the oldest call if it is idle. Return the time from which it is."""
        route = min(routes, key=lambda route: route.last_call)
        idle_at = route.last_call + MEMORY_SECONDS
        if idle_at <= now:
            del self.routes[route.name]
        return idle_at
