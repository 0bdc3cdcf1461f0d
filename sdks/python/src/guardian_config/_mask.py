"""Turns the words of an application into reasons without secret values. It only prevents accidents."""

import base64
import json
import re
from collections.abc import Iterator
from itertools import groupby
from typing import Any, NamedTuple
from urllib.parse import quote, quote_plus

from ._state import Document, State

FRAGMENT_LENGTH = 6
VERSIONS_MAX = 16
#: The ordinary text of a replaced version is forgotten if it is longer, so that a large config costs about its size.
OLD_TEXT_LENGTH_MAX = 4096
REASON_BYTES_MAX = 500
REASON_START_BYTES = 140
OMISSION = b" ... "


class SecretDocument(NamedTuple):
    #: The secret values in all their encodings.
    forms: frozenset[str]
    #: The other names and values, as JSON.
    ordinary: str


class SecretMask:
    """One thread at a time may call `learn`, and any may call `reason`. Only secret documents are parsed, each once."""

    def __init__(self) -> None:
        self._parsed: dict[Document, SecretDocument] = {}
        self._forms: dict[str, list[frozenset[str]]] = {}
        self._ordinary: dict[str, list[str]] = {}

    def learn(self, state: State) -> None:
        configs = list(state.stable.items())
        for candidate in state.candidates.values():
            configs += [(key, document) for key, document in candidate.changes.items() if document]
        secret = [(key, document) for key, document in configs if document.secrets]
        if not secret and not self._forms:
            return

        parsed = {document: self._parsed.get(document) or _split(document) for _, document in secret}
        forms = dict(self._forms)
        for key, document in secret:
            forms[key] = _newest_first(parsed[document].forms, forms.get(key, []))

        ordinary: dict[str, list[str]] = {}
        for key, document in configs:
            text = parsed[document].ordinary if document.secrets else document.text
            if key in ordinary:  # A candidate runs beside the stable version.
                ordinary[key] = _newest_first(text, ordinary[key])
            elif (history := self._ordinary.get(key, [])) and history[0] == text:
                ordinary[key] = history
            else:
                ordinary[key] = _newest_first(text, [old for old in history if len(old) <= OLD_TEXT_LENGTH_MAX])
        self._parsed, self._forms, self._ordinary = parsed, forms, ordinary

    def reason(self, text: str) -> str:
        """Mask a text, and shorten it to the one line that a report allows."""
        line = re.sub(r"[\x00-\x1f\x7f-\x9f]+", " ", self._apply(text)).strip().encode(errors="replace")
        if len(line) > REASON_BYTES_MAX:
            end = REASON_BYTES_MAX - REASON_START_BYTES - len(OMISSION)
            line = line[:REASON_START_BYTES] + OMISSION + line[-end:]
        return line.decode(errors="ignore") or "no reason was given"

    def _apply(self, text: str) -> str:
        forms = {form for history in self._forms.values() for version in history for form in version}
        hidden: set[int] = set()
        for form in forms:
            if form in text:
                for match in re.finditer(re.escape(form), text):
                    hidden.update(range(*match.span()))

        # The other configs may be large, so they are searched only for the parts that are still in doubt.
        fragments = {part for form in forms for part in _fragments(form)}
        spans = {
            at: json.dumps(text[at : at + FRAGMENT_LENGTH])[1:-1].lower()
            for at, part in enumerate(_fragments(text))
            if part in fragments and not hidden.issuperset(range(at, at + FRAGMENT_LENGTH))
        }
        secret_parts = self._without_ordinary(set(spans.values()))
        for at, part in spans.items():
            if part in secret_parts:
                hidden.update(range(at, at + FRAGMENT_LENGTH))

        runs = groupby(range(len(text)), lambda at: at in hidden)
        return "".join("***" if is_hidden else "".join(text[at] for at in run) for is_hidden, run in runs)

    def _without_ordinary(self, parts: set[str]) -> set[str]:
        """The parts are escaped for JSON and in lower case."""
        for key, history in self._ordinary.items():
            for text in (key, *history):
                if not parts:
                    return parts
                lowered = text.lower()
                parts = {part for part in parts if part not in lowered}
        return parts


def _newest_first[T](newest: T, history: list[T]) -> list[T]:
    return [newest, *(old for old in history if old != newest)][:VERSIONS_MAX]


def _split(document: Document) -> SecretDocument:
    forms: set[str] = set()
    ordinary: set[str] = set()
    for value, is_secret in _texts(json.loads(document.text), "", document.secrets):
        if is_secret:
            forms.update(_encodings(value))
        else:
            ordinary.add(value)
    return SecretDocument(frozenset(forms), json.dumps(sorted(ordinary)))


def _fragments(text: str) -> Iterator[str]:
    return (text[at : at + FRAGMENT_LENGTH].lower() for at in range(len(text) - FRAGMENT_LENGTH + 1))


def _texts(value: Any, pointer: str, secrets: tuple[str, ...], sealed: bool = False) -> Iterator[tuple[str, bool]]:
    """Yield each name and scalar of a JSON value, and whether it is secret."""
    sealed = sealed or pointer in secrets
    if isinstance(value, dict):
        for name, field in value.items():
            yield name, sealed
            yield from _texts(field, f"{pointer}/{name.replace('~', '~0').replace('/', '~1')}", secrets, sealed)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _texts(item, f"{pointer}/{index}", secrets, sealed)
    else:
        yield str(value), sealed


def _encodings(value: str) -> set[str]:
    raw = value.encode(errors="replace")
    forms = {value, value.strip(), repr(value)[1:-1], repr(raw)[2:-1]}
    forms |= {json.dumps(value)[1:-1], json.dumps(value, ensure_ascii=False)[1:-1]}
    forms |= {quote(raw), quote(raw, safe=""), quote_plus(raw)}
    # Within a longer text, such as `user:password`, Base64 has three alignments.
    for start in range(3 if len(raw) >= FRAGMENT_LENGTH else 1):
        forms.add(base64.b64encode(raw[start:]).decode().rstrip("="))
        forms.add(base64.urlsafe_b64encode(raw[start:]).decode().rstrip("="))
    return forms - {""}
