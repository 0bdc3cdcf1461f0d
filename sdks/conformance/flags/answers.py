"""Writes flags, and asks the server and a provider for their results in one form."""
import json
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from harness.driver import Client
from harness.live import Project

Context = dict[str, Any]
# The defaults in the code of a driver, by type.
DEFAULTS: dict[str, object] = {"boolean": False, "string": "", "integer": 0, "float": 0.0, "object": {}}


class Answer(NamedTuple):
    value: Any
    variant: str
    reason: str
    error: str = ""

    def __str__(self) -> str:
        return self.error if self.reason == "ERROR" else f"{self.reason} {self.variant!r} = {compact(self.value)}"


class Question(NamedTuple):
    key: str
    type: str
    context: Context


def compact(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def failed(kind: str, error: str) -> Answer:
    return Answer(DEFAULTS[kind], "", "ERROR", error)


def flag(on: object = True, off: object = False, **fields: object) -> dict[str, Any]:
    return {"state": "ENABLED", "variants": {"on": on, "off": off}, "defaultVariant": "off", **fields}


def write_flags(project: Project, flags: Mapping[str, object], schema: str = "guardian.flag") -> None:
    operations = [{"op": "put", "environment": "default", "key": key, "expected_version": "any",
                   "content": definition, "schema": {"name": schema}} for key, definition in flags.items()]
    # Random rules may hold for everyone or for nobody.
    project.cluster.call("POST", f"{project.path}/transactions?allow=idle_rule", {"operations": operations})


def ask_provider(app: Client, questions: Sequence[Question]) -> list[Answer]:
    results = app.call("flags", evaluations=[question._asdict() for question in questions])
    return [Answer(it["value"], it.get("variant") or "", it["reason"], it.get("error") or "") for it in results]


def ask_directly(app: Client, questions: Sequence[Question]) -> list[Any]:
    return list(app.call("direct_flags", evaluations=[question._asdict() for question in questions]))


def ask_server(project: Project, types: Mapping[str, str], context: Context) -> list[Answer]:
    """What an application gets through OFREP for each key of `types`, in that order."""
    def answer(result: Any, kind: str) -> Answer:
        if "errorCode" in result:
            return failed(kind, result["errorCode"])
        return Answer(result.get("value", DEFAULTS[kind]), result["variant"], result["reason"])

    path = f"/compat/ofrep/{project.name}/default/ofrep/v1/evaluate/flags?consistency=linearizable"
    results = {it["key"]: it for it in project.cluster.call("POST", path, {"context": context})["flags"]}
    return [answer(results[key], kind) for key, kind in types.items()]
