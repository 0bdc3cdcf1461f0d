"""The documents of the cases, and the events of the state stream that carry them."""
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .wire import event

# By key: a document, a `Secret`, a `Flag`, an `Unreadable`, or None for a deletion.
Configs = Mapping[str, object]


def limits(maximum: object, note: str = "") -> dict[str, object]:
    return {"max": maximum, "note": note} if note else {"max": maximum}


def price_list(number: int) -> dict[str, object]:
    """A document of 850 kB with many small values, which takes many times that once it is parsed."""
    return {f"row{row}": {"price": row, "name": f"item {number} {row}", "tags": ["a", "b"]} for row in range(13_500)}


def large_configs() -> dict[str, object]:
    """Six configs with 5.1 MB in all."""
    return {f"prices{number}": price_list(number) for number in range(6)}


@dataclass
class Secret:
    document: object
    pointer: str = "/note"


@dataclass
class Flag:
    document: object


@dataclass
class Unreadable:
    detail: str
    code: str = "forbidden"
    retry: str = "never"


def items(configs: Configs, revision: int) -> dict[str, list[object]]:
    lists: dict[str, list[object]] = {"put": [], "delete": [], "errors": []}
    for key, config in configs.items():
        if config is None:
            lists["delete"].append({"key": key})
        elif isinstance(config, Unreadable):
            lists["errors"].append({"key": key, **vars(config)})
        else:
            put = {"project": "shop", "environment": "default", "key": key, "version": revision, "revision": revision,
                   "schema": None, "message": "", "created_at": "2026-01-01T00:00:00.000Z",
                   "updated_at": "2026-01-01T00:00:00.000Z", "updated_by": "api-key:admin", "content": config}
            if isinstance(config, Secret):
                put |= {"content": config.document, "secrets": [config.pointer]}
            elif isinstance(config, Flag):
                put |= {"content": config.document, "schema": {"name": "guardian.flag", "version": 0}}
            lists["put"].append(put)
    return lists


def event_id(revision: int) -> str:
    return f"{revision}-5c0f"


def state(revision: int, configs: Configs, candidates: Mapping[int, Configs] | None = None, **fields: Any) -> bytes:
    body = {"revision": revision, "full": False, "more": False, **items(configs, revision), "heartbeat_ms": 15000,
            "candidates": [{"id": number, **items(changed, 1)} for number, changed in (candidates or {}).items()]}
    return event("state", body | fields, "" if fields.get("more") else event_id(revision))


def heartbeat(revision: int, **fields: object) -> bytes:
    body = {"revision": revision, "leaderless": False, "heartbeat_ms": 15000, **fields}
    return event("heartbeat", body, event_id(revision))
