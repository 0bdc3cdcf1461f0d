"""Rolls two bad changes and a good one out to the example services, under traffic. `scripts/sdks fleet` starts it.

Which instances a change has reached is judged by their own responses, not by what they report.
"""
import contextlib
import json
import shutil
import signal
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

from harness.checks import Failure, contains, equal, eventually
from harness.dev import DevCluster
from harness.example import Example
from harness.live import Project
from nodes import wait_until

KEY = "checkout.limits"
STABLE = {"max_items": 10, "currency": "EUR", "timeout_ms": 2000}
DOCUMENTS = {
    "stable": STABLE,
    "refused": STABLE | {"currency": "GBP"},
    "harmful": STABLE | {"timeout_ms": 1},
    "good": STABLE | {"max_items": 20},
}
# The first stage is one instance of each service.
INSTANCES = 4
PLAN = {"stages": [{"percent": 25, "bake_seconds": 30}], "timeout_seconds": 120}
REQUEST_PAUSE_S = 0.1
ROLLOUT_WITHIN_S = 600


class Traffic(threading.Thread):
    """Sends requests to one instance. `served` has the name of the document in each response."""

    def __init__(self, language: str, example: Example) -> None:
        super().__init__(daemon=True)
        self.language, self.example, self.stopping = language, example, threading.Event()
        self.served = [self.request()]

    def request(self) -> str:
        response = self.example.get()
        if response.status == 504 and self.language == "go":
            return "harmful"
        with contextlib.suppress(ValueError):
            for name, document in DOCUMENTS.items():
                if response.status == 200 and response.json() == document:
                    return name
        return f"{self.language}: {response}"

    def run(self) -> None:
        while not self.stopping.wait(REQUEST_PAUSE_S):
            self.served.append(self.request())

    def stop(self) -> None:
        self.stopping.set()
        self.join()


class Fleet(contextlib.ExitStack):
    """Owns the instances and their traffic."""

    def __init__(self, project: Project) -> None:
        super().__init__()
        self.project = project
        self.services: dict[str, list[Traffic]] = {}

    def start(self, languages: list[str], home: Path) -> None:
        self.project.put(KEY, STABLE)
        for language in languages:
            examples = [self.enter_context(Example(language, self.project, home)) for _ in range(INSTANCES)]
            self.services[language] = [Traffic(language, example) for example in examples]
        for traffic in self.instances():
            traffic.start()
            self.callback(traffic.stop)
        eventually("the fleet", lambda: [it["state"] for it in self.project.instances()],
                   ["current"] * len(self.instances()))
        sdks = ", ".join(sorted({instance["sdk"] for instance in self.project.instances()}))
        say(f"{INSTANCES} instances each of {sdks} serve {KEY} = {json.dumps(STABLE)}.")

    def instances(self) -> list[Traffic]:
        return [traffic for service in self.services.values() for traffic in service]

    def reached(self, name: str) -> dict[str, int]:
        """How many instances of each service have ever served this document."""
        return {language: sum(name in it.served for it in service) for language, service in self.services.items()}

    def roll_out(self, title: str, name: str, state: str) -> Any:
        """Checks that the rollout ends in this state, and that all instances then serve the right document."""
        say(f"\n{title}: {json.dumps(DOCUMENTS[name])}")
        number, began = self.project.roll_out({KEY: DOCUMENTS[name]}, PLAN), time.monotonic()
        wait_until(lambda: self.project.change(number)["state"] != "rolling", "the rollout does not end",
                   ROLLOUT_WITHIN_S, 0.5)
        change = self.project.change(number)
        say(f"  {change['state']} after {time.monotonic() - began:.0f} s")
        if change["state"] == "aborted":
            say(f"  in stage {change['stage']}: {change['reason']}")
        equal("the end of the rollout", change["state"], state)
        eventually("what the instances serve", lambda: {it.served[-1] for it in self.instances()},
                   {name if state == "applied" else "stable"})
        reached = ", ".join(f"{language} {count}/{INSTANCES}" for language, count in self.reached(name).items())
        say(f"  instances that served it: {reached}")
        return change

    def stops(self, title: str, name: str, *reason: str) -> None:
        change = self.roll_out(title, name, "aborted")
        equal("the stage of the abort", change["stage"], 1)
        contains("the reason of the abort", change["reason"], *reason)


def say(text: str) -> None:
    print(text, flush=True)


def play(fleet: Fleet) -> None:
    fleet.stops("A change that only Python's type refuses", "refused", "checkout-python", "currency")
    fleet.stops("A change that only makes Go's requests fail", "harmful", "checkout-go", "signal", "http")
    fleet.roll_out("A good change", "good", "applied")
    # These come last, so that a bad value that appears after its abort counts too.
    refused = fleet.reached("refused")
    equal("Python's instances that served the refused change", refused["python"], 0)
    equal("services in which it left the first stage", [name for name, count in refused.items() if count > 1], [])
    equal("instances that served the harmful change", fleet.reached("harmful"), dict.fromkeys(fleet.services, 1))
    responses = [name for traffic in fleet.instances() for name in traffic.served]
    equal("other responses", set(responses) - set(DOCUMENTS), set())
    say(f"\nIn {len(responses):,} responses, both bad changes stayed in the first stage, and the good one reached all.")


def main(languages: list[str]) -> None:
    if not {"go", "python"} <= set(languages):
        sys.exit("fleet: the bad changes need the services in go and python")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    home = Path(tempfile.mkdtemp(prefix="guardian-fleet-"))
    try:
        with DevCluster(home) as cluster, Fleet(cluster.project("shop")) as fleet:
            fleet.start(languages, home)
            play(fleet)
    except Failure as failure:
        sys.exit(f"fleet: {failure}\nThe logs are in {home}.")
    shutil.rmtree(home)


if __name__ == "__main__":
    main(sys.argv[1:])
