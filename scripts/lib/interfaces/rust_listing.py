"""Prints the public interface of a crate from rustdoc's JSON, with one line for each thing that a program may rely on.

A compatible change only adds lines. As the client's documentation says, new fields and variants are compatible.
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# The version of rustdoc's JSON for which this file is written.
FORMAT_VERSION = 61
# No program can call `Drop`, and stable Rust cannot name the others.
UNLISTED_TRAITS = {"core::Drop", "core::Freeze", "core::UnsafeUnpin", "core::StructuralPartialEq", "core::TrivialClone"}
Node = dict[str, Any]


class Crate:
    def __init__(self, document: Node) -> None:
        self.index, self.paths = document["index"], document["paths"]

    def item(self, number: int) -> Node:
        item: Node = self.index[str(number)]
        return item

    def path(self, number: int) -> str:
        """The crate and the name. The modules between them are private, and may change."""
        path = self.paths[str(number)]["path"]
        # Rust moves the types of `std::io` into `core` and `alloc` one by one. Programs still name them in `std`.
        if path[0] in ("core", "alloc") and path[1] == "io":
            return f"std::{path[-1]}"
        return f"{path[0]}::{path[-1]}"

    def text(self, node: Any) -> str:
        """A type, a bound or generics. Rare forms are printed as rustdoc's members, so that no change is hidden."""
        match node:
            case None:
                return ""
            case list():
                return ", ".join(self.text(one) for one in node)
            case {"path": name, "id": number, "args": arguments} if str(number) not in self.paths:
                # A hidden type, such as the one in the bounds that `pin_project!` writes.
                return str(name) + self.text(arguments)
            case {"path": _, "id": number, "args": arguments}:
                return self.path(number) + self.text(arguments)
            case {"angle_bracketed": {"args": arguments, "constraints": constraints}}:
                return f"<{self.text(arguments + constraints)}>" if arguments or constraints else ""
            case {"borrowed_ref": {"lifetime": lifetime, "is_mutable": is_mutable, "type": target}}:
                return f"&{lifetime + ' ' if lifetime else ''}{'mut ' * is_mutable}{self.text(target)}"
            case {"resolved_path": only} | {"generic": only} | {"primitive": only} | {"lifetime": only}:
                return self.text(only)
            case {"type": only} if len(node) == 1:
                return self.text(only)
            case dict():
                members = ((name, self.text(value)) for name, value in node.items() if value not in (False, "none"))
                return " ".join(f"{name}({value})" for name, value in members if value)
            case _:
                return str(node)

    def generics(self, inner: Node) -> str:
        """An `impl Trait` among the parameters is printed there."""
        generics = inner["generics"]
        named = [one for one in generics["params"] if not one["kind"].get("type", {}).get("is_synthetic")]
        text = self.text(named + generics["where_predicates"])
        return f" where {text}" if text else ""

    def members(self, owner: str, numbers: list[int | None]) -> Iterator[str]:
        """A private field of a tuple is `None`."""
        for item in (self.item(number) for number in numbers if number is not None):
            yield from self.lines(f"{owner}::{item['name']}", item)

    def fields(self, owner: str, kind: Any) -> Iterator[str]:
        match kind:
            case {"tuple": numbers}:
                if None not in numbers:
                    yield f"{owner} has {len(numbers)} unnamed fields"
                yield from self.members(owner, numbers)
            case {"plain": named} | {"struct": named}:
                if not named["has_stripped_fields"]:
                    yield f"{owner} has no private field"
                yield from self.members(owner, named["fields"])
            case _:
                yield f"{owner} has no fields"

    def implementation(self, inner: Node) -> Iterator[str]:
        """Leaves out what follows from others, such as `impl<T> From<T> for T`."""
        if inner["blanket_impl"] or inner["is_negative"]:
            return
        owner = self.text(inner["for"])

        if inner["trait"] is None:
            for line in self.members(owner, inner["items"]):
                yield re.sub(r"\bSelf\b", owner, line) + self.generics(inner)
        elif self.path(inner["trait"]["id"]) not in UNLISTED_TRAITS:
            header = f"impl {self.text(inner['trait'])} for {owner}"
            yield header + self.generics(inner)
            types = [number for number in inner["items"] if "assoc_type" in self.item(number)["inner"]]
            yield from self.members(header, types)

    def module(self, name: str, numbers: list[int]) -> Iterator[str]:
        for item in map(self.item, numbers):
            match item["inner"].get("use"):
                case None:
                    yield from self.lines(f"{name}::{item['name']}", item)
                case {"id": number, "name": alias} if str(number) not in self.index:
                    yield f"use {self.path(number)} as {name}::{alias}"
                case {"id": number, "name": alias, "is_glob": is_glob}:
                    yield from self.lines(name if is_glob else f"{name}::{alias}", self.item(number))

    def lines(self, name: str, item: Node) -> Iterator[str]:
        [(kind, inner)] = item["inner"].items()
        if kind in ("struct", "enum", "variant") and "non_exhaustive" not in item["attrs"]:
            yield f"{name} is exhaustive"

        match kind:
            case "module":
                yield from self.module(name, inner["items"])
            case "struct":
                yield f"struct {name}{self.generics(inner)}"
                yield from self.fields(name, inner["kind"])
            case "enum":
                yield f"enum {name}{self.generics(inner)}"
                yield from self.members(name, inner["variants"])
            case "variant":
                yield from self.fields(name, inner["kind"])
            case "struct_field":
                yield f"{name}: {self.text(inner)}"
            case "constant" | "static" | "assoc_const":
                yield f"{kind} {name}: {self.text(inner['type'])}"
            case "type_alias" | "assoc_type":
                yield f"type {name} = {self.text(inner['type'])}{self.generics(inner)}"
            case "function":
                inputs = self.text([of for _, of in inner["sig"]["inputs"]])
                output = self.text(inner["sig"]["output"]) or "()"
                yield f"{'async ' * inner['header']['is_async']}fn {name}({inputs}) -> {output}{self.generics(inner)}"
                if inner["header"]["is_const"]:
                    yield f"fn {name} is const"
            case "trait":
                functions = [one for one in map(self.item, inner["items"]) if "function" in one["inner"]]
                required = sorted(one["name"] for one in functions if not one["inner"]["function"]["has_body"])
                yield f"trait {name}: {self.text(inner['bounds'])}{self.generics(inner)} requires {required}"
                yield from self.members(name, inner["items"])
            case _:
                sys.exit(f"compatibility: {__file__} cannot list the {kind} {name} yet")

        for number in inner["impls"] if kind in ("struct", "enum") else []:
            yield from self.implementation(self.item(number)["inner"]["impl"])


def main(path: Path) -> None:
    document = json.loads(path.read_text())
    if document["format_version"] != FORMAT_VERSION:
        sys.exit(f"compatibility: adapt {__file__} to version {document['format_version']} of rustdoc's JSON")

    crate = Crate(document)
    root = crate.item(document["root"])
    print(*crate.lines(root["name"], root), sep="\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
