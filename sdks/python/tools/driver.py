"""The driver for the conformance suite. sdks/conformance/README.md describes its commands."""

import contextlib
import json
import logging
import os
import sys
import threading
from collections import defaultdict
from dataclasses import dataclass
from functools import partial
from typing import Any

from guardian_config import ASGIMiddleware, Binding, FakeGuardian, Guardian, open_guardian

FLAG_DEFAULTS: dict[str, Any] = {"boolean": False, "string": "", "integer": 0, "float": 0.0, "object": {}}
output = threading.Lock()


@dataclass(frozen=True)
class Limits:
    max: int
    note: str = ""

    def __post_init__(self) -> None:
        if self.max < 0:
            raise ValueError("max must not be negative")
        if self.max >= 2**63:
            raise ValueError("max must fit into 64 bits")

    def shown(self) -> dict[str, str]:
        return {"max": str(self.max), "note": self.note}


class Client:
    """Each public method is a command."""

    def __init__(self) -> None:
        self._guardian: Guardian
        self._bindings: dict[str, Binding[Limits]] = {}
        self._calls: list[list[str]] = []
        self._released = threading.Event()
        self._sickness: str | None = None
        self._flags: Any = None

    def open(self, health: bool = False, **options: Any) -> None:
        options.pop("slow_after_ms", None)  # Here it is an option of the middleware, which `serve` gets.
        for name in ("timeout", "max_age"):
            if f"{name}_ms" in options:
                options[name] = options.pop(f"{name}_ms") / 1000
        self._guardian = open_guardian(health=self._check if health else None, **options)

    def fake(self, documents: dict[str, object]) -> None:
        self._guardian = FakeGuardian(documents)

    def set(self, key: str, document: object) -> None:
        assert isinstance(self._guardian, FakeGuardian)
        self._guardian.set(key, document)

    def bind(self, key: str, default: dict[str, Any] | None = None) -> None:
        if default is None:
            self._bindings[key] = self._guardian.bind(key, Limits)
        else:
            self._bindings[key] = self._guardian.bind(key, Limits, default=Limits(**default))
        self._bindings[key].on_change(partial(self._changed, key))

    def get(self, key: str) -> object:
        return self._bindings[key].get().shown()

    def snapshot(self) -> object:
        snapshot = self._guardian.snapshot()
        values = {key: snapshot[binding].shown() for key, binding in self._bindings.items()}
        return {"revision": snapshot.revision, "values": values}

    def calls(self) -> object:
        return list(self._calls)

    def release(self) -> None:
        self._released.set()

    def health(self, error: str | None = None) -> None:
        self._sickness = error

    def reject(self, reason: str) -> None:
        self._guardian.reject(reason)

    def observe(self, name: str, ok: bool, count: int = 1) -> None:
        for _ in range(count):
            self._guardian.observe(name, ok)

    def job(self, outcome: str, count: int = 1, name: str = "") -> None:
        begun = threading.Semaphore(0)

        def run() -> None:
            with self._guardian.job(name):
                begun.release()
                if outcome == "fail":
                    raise RuntimeError("the job has failed")
                if outcome == "hang":
                    self._released.wait()

        for _ in range(count):
            if outcome == "hang":
                threading.Thread(target=run, daemon=True).start()
            else:
                with contextlib.suppress(RuntimeError):
                    run()
            begun.acquire()

    def serve(self, slow_after_ms: int = 1000) -> int:
        from driver_server import application, serve

        app = partial(application, self._released, self._is_on)
        return serve(ASGIMiddleware(app, self._guardian, slow_after=slow_after_ms / 1000))

    def at_start(self, key: str, default: dict[str, Any] | None = None) -> object:
        if default is None:
            return self._guardian.at_start(key, Limits).shown()
        return self._guardian.at_start(key, Limits, default=Limits(**default)).shown()

    def die(self, message: str) -> None:
        """Only answer. `main` raises the exception."""

    def flags(self, evaluations: list[dict[str, Any]]) -> object:
        from openfeature.evaluation_context import EvaluationContext

        self._register_provider()
        results = []
        for item in evaluations:
            attributes = item.get("context") or {}
            context = EvaluationContext(attributes.pop("targetingKey", None), attributes)
            got = getattr(self._flags, f"get_{item['type']}_details")(item["key"], FLAG_DEFAULTS[item["type"]], context)
            error = got.error_code and got.error_code.value
            results.append({"value": got.value, "variant": got.variant, "reason": got.reason, "error": error})
        return results

    def direct_flags(self, evaluations: list[dict[str, Any]]) -> object:
        flags = self._guardian.flags()
        return [
            flags.is_on(item["key"], item.get("context"))
            if item["type"] == "boolean"
            else flags.value(item["key"], item.get("context"), FLAG_DEFAULTS[item["type"]])
            for item in evaluations
        ]

    def flags_status(self) -> object:
        self._register_provider()
        return self._flags.get_provider_status().value

    def source(self) -> str:
        return self._guardian.status().source

    def status(self) -> object:
        status = self._guardian.status()
        return {"connection_error": status.connection_error, "cache_error": status.cache_error}

    def contract(self, key: str) -> object:
        return self._bindings[key].contract()

    def fork(self) -> None:
        with output:
            child = os.fork()
        if child:
            sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))

    def close(self) -> None:
        self._guardian.close()

    def _is_on(self, key: str, user: str | None, is_direct: bool) -> bool:
        if is_direct:
            return self._guardian.flags().is_on(key, {"targetingKey": user})

        from openfeature.evaluation_context import EvaluationContext

        self._register_provider()
        return bool(self._flags.get_boolean_value(key, False, EvaluationContext(user)))

    def _register_provider(self) -> None:
        from openfeature import api

        from guardian_config.flags import GuardianProvider

        if self._flags is None:
            api.set_provider_and_wait(GuardianProvider(self._guardian), str(id(self)))
            self._flags = api.get_client(str(id(self)))

    def _changed(self, key: str, limits: Limits) -> None:
        self._calls.append([key, str(limits.max)])
        if limits.note.startswith("refuse"):
            raise ValueError(limits.note)
        if limits.note == "throw":
            raise SystemExit("thrown")
        if limits.note == "hang":
            self._released.wait()
        if limits.note == "crash":
            os._exit(1)

    def _check(self) -> None:
        if self._sickness is not None:
            raise RuntimeError(self._sickness)
        if any(binding.get().note == "sick" for binding in list(self._bindings.values())):
            raise RuntimeError("sick")


def answer(client: Client, command: dict[str, Any]) -> None:
    reply = {"id": command.pop("id")}
    try:
        reply["value"] = getattr(client, command.pop("op"))(**command)
    except Exception as error:
        reply["error"] = str(error)
    with output:
        print(json.dumps(reply), flush=True)


def main() -> None:
    logging.basicConfig(level=logging.DEBUG)
    clients: dict[str, Client] = defaultdict(Client)
    for line in sys.stdin.buffer:
        command = json.loads(line)
        client = clients[command.pop("client")]
        if command["op"] == "fork":
            answer(client, command)
        elif command["op"] == "die":
            answer(client, command)
            raise RuntimeError(command["message"])
        else:
            threading.Thread(target=answer, args=(client, command)).start()


if __name__ == "__main__":
    main()
