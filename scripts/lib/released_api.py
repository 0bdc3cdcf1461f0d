"""A client of a released program that can record its requests with their responses."""
import http.client
import json
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

Headers = dict[str, str]
WAIT_S = 120


def bearer(secret: str) -> Headers:
    return {"Authorization": f"Bearer {secret}"}


def wait(what: str, done: Callable[[], bool], pause_s: float = 0.05) -> None:
    until = time.monotonic() + WAIT_S
    while not done():
        if time.monotonic() > until:
            raise SystemExit(f"{what}: not within {WAIT_S} s")
        time.sleep(pause_s)


def side_by_side(*steps: Callable[[], object]) -> None:
    with ThreadPoolExecutor(len(steps) or 1) as pool:
        for result in [pool.submit(step) for step in steps]:
            result.result()


def omit(text: str, members: Sequence[str]) -> str:
    value = json.loads(text)
    for member in members:
        parent, _, name = member.rpartition("/")
        (value.get(parent, {}) if parent else value).pop(name, None)
    return json.dumps(value)


@dataclass
class Response:
    status: int
    text: str
    cookies: list[str]


@dataclass
class Api:
    """Paths are below /api/v1. Requests without an `Authorization` or `Cookie` header use the administrator key."""

    port: int
    admin_key: str
    exchanges: list[dict[str, Any]] = field(default_factory=list)

    def raw(self, method: str, path: str, text: str | None, headers: Headers) -> Response:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_S)
        try:
            kind = {} if text is None else {"Content-Type": "application/json"}
            connection.request(method, path, None if text is None else text.encode(), kind | headers)
            response = connection.getresponse()
            return Response(response.status, response.read().decode(), response.headers.get_all("Set-Cookie", []))
        finally:
            connection.close()

    def authorised(self, headers: Headers | None) -> Headers:
        headers = headers or {}
        return headers if "Cookie" in headers else bearer(self.admin_key) | headers

    def send(self, method: str, path: str, body: Any = None, headers: Headers | None = None) -> Any:
        """Returns the body of a successful response. A string as `body` is sent as it is."""
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        response = self.raw(method, f"/api/v1{path}", text, self.authorised(headers))
        if response.status >= 300:
            raise SystemExit(f"{method} {path}: {response.status} {response.text}")
        return json.loads(response.text) if response.text else None

    def status(self, path: str) -> int:
        return self.raw("GET", f"/api/v1{path}", None, self.authorised(None)).status

    def record(self, path: str, *, lasting: bool = True, restored: bool = True, headers: Headers | None = None,
               method: str = "GET", body: str | None = None, status: int = 200, without: Sequence[str] = ()) -> str:
        """Records a request and its response.

        The test's writes do not change a `lasting` response, and a restore does not change a `restored` one. `without`
        names members that are not recorded, such as `rollout/detail`.
        """
        path, headers = f"/api/v1{path}", self.authorised(headers)
        response = self.raw(method, path, body, headers)
        if response.status != status:
            raise SystemExit(f"{method} {path}: {response.status} {response.text}, expected {status}")
        text = omit(response.text, without) if without else response.text
        self.exchanges.append({"method": method, "path": path, "headers": headers, "body": body, "status": status,
                               "response": text, "lasting": lasting, "changed_by_restore": not restored})
        return text

    def record_list(self, path: str, *, lasting: bool = True) -> list[Any]:
        """Records every page of a list, and returns its items."""
        following = f"{path}{'&' if '?' in path else '?'}page_token="
        page = json.loads(self.record(path, lasting=lasting))
        items: list[Any] = page["items"]
        while page["next_page_token"]:
            page = json.loads(self.record(following + page["next_page_token"], lasting=lasting))
            items += page["items"]
        return items
