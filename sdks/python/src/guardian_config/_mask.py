"""Turns the words of an application into reasons without secret values. It only prevents accidents."""

import base64
import json
import re
from collections.abc import Iterator
from itertools import groupby
from typing import Any
from urllib.parse import quote, quote_plus

from ._state import Document, State

FRAGMENT_LENGTH = 6
VERSIONS_MAX = 16
REASON_BYTES_MAX = 500
REASON_START_BYTES = 140
OMISSION = b" ... "


class SecretMask:
    """One thread at a time may call `learn`, and any may call `reason`."""

    def __init__(self) -> None:
        self._secret: dict[str, list[Document]] = {}
        self._plain: dict[str, list[Document]] = {}

    def learn(self, state: State) -> None:
        configs = list(state.stable.items())
        for candidate in state.candidates.values():
            configs += [(key, document) for key, document in candidate.changes.items() if document]
        secret = dict(self._secret)
        if not secret and not any(document.secrets for _, document in configs):
            return
        plain = {key: self._plain.get(key, []) for key, _ in configs}
        for key, document in configs:
            history = secret if document.secrets else plain
            others = [other for other in history.get(key, ()) if other != document]
            history[key] = [document, *others][:VERSIONS_MAX]
        self._secret, self._plain = secret, plain

    def reason(self, text: str) -> str:
        """Mask a text, and shorten it to the one line that a report allows."""
        line = re.sub(r"[\x00-\x1f\x7f-\x9f]+", " ", self._apply(text)).strip().encode(errors="replace")
        if len(line) > REASON_BYTES_MAX:
            end = REASON_BYTES_MAX - REASON_START_BYTES - len(OMISSION)
            line = line[:REASON_START_BYTES] + OMISSION + line[-end:]
        return line.decode(errors="ignore") or "no reason was given"

    def _apply(self, text: str) -> str:
        forms: set[str] = set()
        ordinary: set[str] = set()
        for key, documents in [*self._secret.items(), *self._plain.items()]:
            ordinary.add(key)
            for document in documents:
                for value, is_secret in _texts(json.loads(document.text), "", document.secrets):
                    if is_secret:
                        forms.update(_encodings(value))
                    else:
                        ordinary.add(value)
        fragments = {part for form in forms for part in _fragments(form)}
        fragments.difference_update(part for value in ordinary for part in _fragments(value))
        hidden: set[int] = set()
        for at, part in enumerate(_fragments(text)):
            if part in fragments:
                hidden.update(range(at, at + FRAGMENT_LENGTH))
        for form in forms:
            if form in text:
                for match in re.finditer(re.escape(form), text):
                    hidden.update(range(*match.span()))
        runs = groupby(range(len(text)), lambda at: at in hidden)
        return "".join("***" if is_hidden else "".join(text[at] for at in run) for is_hidden, run in runs)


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
