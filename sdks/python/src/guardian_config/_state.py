"""The states of the stream, and how they are assembled from events. A complete state is never changed."""

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, Literal, NoReturn

SourceName = Literal["cluster", "stale", "cache", "file"]
INTEGER_DIGITS_MAX = 4000
#: What reading JSON of the wrong form raises.
DAMAGE = (ValueError, KeyError, TypeError, AttributeError, RecursionError)


@dataclass(frozen=True, repr=False)
class Document:
    """The content of a config. It is one line of JSON, so that no parser can change it for another."""

    text: str
    secrets: tuple[str, ...] = ()
    is_flag: bool = False


Documents = Mapping[str, Document]


@dataclass(frozen=True)
class Candidate:
    changes: dict[str, Document | None] = field(default_factory=dict)
    errors: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class State:
    revision: int = 0
    stable: Documents = field(default_factory=dict)
    errors: Mapping[str, str] = field(default_factory=dict)
    candidates: Mapping[int, Candidate] = field(default_factory=dict)
    event_id: str = ""
    source: SourceName = "cluster"
    #: In the cache, it is above `revision` if flags were taken during a refusal.
    flags_revision: int = 0

    @property
    def newest_revision(self) -> int:
        return max(self.revision, self.flags_revision)


class StateDraft:
    """A state of which some parts have arrived."""

    def __init__(self, previous: State, *, full: bool) -> None:
        self.wants_next_node = False
        self._previous = previous
        self._stable = {} if full else dict(previous.stable)
        self._errors = {} if full else dict(previous.errors)
        self._candidates: dict[int, Candidate] = {}

    def add(self, part: Any) -> None:
        for key, document in _changes(part).items():
            self._errors.pop(key, None)
            if document is None:
                self._stable.pop(key, None)
            else:
                self._stable[key] = document
        self._add_errors(part, self._errors)
        for item in part.get("candidates", ()):
            candidate = self._candidates.setdefault(expect(int, item["id"]), Candidate())
            candidate.changes.update(_changes(item))
            self._add_errors(item, candidate.errors)

    def finish(self, revision: int, event_id: str) -> State:
        kept = {key: self._previous.stable[key] for key in self._errors if key in self._previous.stable}
        return State(revision, self._stable | kept, self._errors, self._candidates, event_id)

    def _add_errors(self, part: Any, errors: dict[str, str]) -> None:
        for error in part.get("errors", ()):
            errors[expect(str, error["key"])] = str(error["detail"])
            self.wants_next_node |= error.get("retry") == "next-node"


def overlay(stable: Documents, candidates: Iterable[Candidate]) -> dict[str, Document]:
    documents: dict[str, Document | None] = dict(stable)
    for candidate in candidates:
        documents.update(candidate.changes)
    return {key: document for key, document in documents.items() if document is not None}


def differing_keys(old: Documents, new: Documents) -> list[str]:
    if old == new:
        return []
    # Unchanged documents are usually the same objects, which is much quicker to tell.
    changed = [key for key, document in new.items() if old.get(key) is not document and old.get(key) != document]
    return sorted([*changed, *(key for key in old if key not in new)])


def is_flag_change(key: str, old: Documents, new: Documents) -> bool:
    return (new.get(key) or old[key]).is_flag


def with_newest_flags(documents: Documents, newest: Documents) -> Documents:
    flags = {
        key: newest.get(key) for key in differing_keys(documents, newest) if is_flag_change(key, documents, newest)
    }
    return overlay(documents, [Candidate(flags)]) if flags else documents


def expect[T](kind: type[T], value: object) -> T:
    if not isinstance(value, kind):
        raise ValueError(f"expected {kind.__name__}, got {type(value).__name__}")
    return value


def parse_event(data: str) -> dict[str, Any]:
    return expect(dict, json.loads(data, parse_float=_parse_float, parse_int=_parse_int, parse_constant=_refuse))


def parse_document(item: Any) -> Document:
    """Read a config of the stream or of an export."""
    schema = item.get("schema") or {}
    return Document(
        text=json.dumps(item["content"]),
        secrets=tuple(expect(str, pointer) for pointer in item.get("secrets") or ()),
        is_flag=schema.get("name") == "guardian.flag" and not schema.get("version"),
    )


def _refuse(constant: str) -> NoReturn:
    raise ValueError(f"JSON has no {constant}")


def _parse_float(text: str) -> float:
    """Keep an integer such as 9007199254740993.0 exact."""
    number = float(text)
    if 2**53 <= abs(number) <= 2**64 and (exact := Decimal(text)) == int(exact):
        return int(exact)
    return number


def _parse_int(text: str) -> float:
    """Python refuses very long integers. As infinity, one fails only its own config."""
    return int(text) if len(text) <= INTEGER_DIGITS_MAX else float(text)


def _changes(part: Any) -> dict[str, Document | None]:
    changes: dict[str, Document | None] = {}
    for item in part.get("put", ()):
        changes[expect(str, item["key"])] = parse_document(item)
    for item in part.get("delete", ()):
        changes[expect(str, item["key"])] = None
    return changes
