"""Development without a server: the configs come from the file that `guardian export` writes."""

import codecs
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ._engine import Engine
from ._errors import StartError, log
from ._source import Source
from ._state import DAMAGE, Document, State, expect, parse_document, parse_event

VARIABLE = "GUARDIAN_OFFLINE_FILE"
CIPHERTEXT = re.compile(r'(?<!\\)"guardian:secret:v\d+:')


class FileSource(Source):
    def __init__(self, path: str, selects: Callable[[str], bool]) -> None:
        super().__init__(Engine())
        self._selects = selects
        self.engine.origin = origin = f"the file {path} ({VARIABLE})"
        revision, documents = _read_export(path, origin)

        selected = {key: document for key, document in documents.items() if selects(key)}
        stable = {key: document for key, document in selected.items() if not CIPHERTEXT.search(document.text)}
        reason = f"{origin} has only the ciphertext of its secret values; export it with --reveal"
        errors = dict.fromkeys(selected.keys() - stable.keys(), reason)
        self.engine.take(State(revision, stable, errors, source="file"))
        log.warning("the configs come from %s, and no server is used", origin)

    def selects(self, key: str) -> bool:
        return self._selects(key)


def _read_export(path: str, origin: str) -> tuple[int, dict[str, Document]]:
    """Return the revision and the configs. No error quotes the file, which may have secret values."""
    try:
        lines = Path(path).read_bytes().removeprefix(codecs.BOM_UTF8).split(b"\n")
    except OSError as error:
        raise StartError(f"cannot read {origin}: {error.strerror}") from None

    revision = None
    documents: dict[str, Document] = {}
    has_end = False
    for number, text in enumerate(lines, 1):
        if not text.strip():
            continue
        expected = "a JSON object in UTF-8"
        try:
            line = parse_event(text.decode())
            if revision is None:
                expected = "the header of an export in format 1"
                revision = _header_revision(line["export"], origin)
            elif "config" in line:
                expected = "a config with a key and content"
                key = expect(str, line["config"]["key"])
                if key in documents:
                    raise StartError(f"{origin} is damaged: line {number} repeats the key of an earlier line")
                documents[key] = parse_document(line["config"])
            has_end |= "end" in line
        except DAMAGE:
            raise StartError(f"{origin} is damaged: line {number} is not {expected}") from None

    if revision is None:
        raise StartError(f"{origin} is damaged: line 1 is not the header of an export")
    if not has_end:
        raise StartError(f"{origin} is incomplete: it has no `end` line")
    return revision, documents


def _header_revision(header: Any, origin: str) -> int:
    if header["format"] != 1:
        raise ValueError("unknown format")
    if not header.get("environment") or header.get("own"):
        raise StartError(f"{origin} must be the export of one environment, without --all and --own")
    return expect(int, header.get("revision", 0))
