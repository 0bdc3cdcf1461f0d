"""A rollout with the default thresholds, and the checks of its end against what the callers saw."""
import asyncio
import json
import re
import time
from collections.abc import Callable, Collection
from typing import Any

from harness.checks import Failure, equal

from .calls import Call
from .pod import Pod
from .processes import until
from .server import CommandResult
from .service import LIMITS, NEW, Service

STAGES = "--stages=25%"
ENDS_WITHIN_S = 900
POLL_PAUSE_S = 3
# The codes with which Guardian says that processes have ended.
ENDS = {"crashed", "lost", "repeated_exits", "restart_loop"}
# A verdict has these counts after its subject and its verb. A single instance can only be compared with its past.
COUNTS = r" [\d,]+ of [\d,]+ calls with the change, and [\d,]+ of [\d,]+ (without it|without that variant|before it)"
Symptom = Callable[[Call], bool]


class Rollout:
    def __init__(self, service: Service, command: CommandResult) -> None:
        self.service = service
        self.command = command
        self.number = command.change_number()
        self.change: dict[str, Any] = {}
        self.seconds = 0.0
        self._began = time.monotonic()
        service.spawn(self._follow())

    @classmethod
    async def of(cls, service: Service, action: str, stages: str = STAGES) -> Rollout:
        return cls(service, await service.operator.set(LIMITS, {"label": NEW, "action": action}, stages))

    @property
    def code(self) -> str:
        return str(self.change.get("rollout", {}).get("reason_code"))

    def has_ended(self) -> bool:
        return bool(self.change.get("state", "rolling") != "rolling")

    async def canaries(self, count: int = 1) -> list[Pod]:
        def found() -> list[Pod]:
            return [pod for pod in self.service.pods if pod.has_served(NEW)]

        await until("callers see the change", lambda: len(found()) >= count)
        return found()

    async def aborts(self, codes: Collection[str]) -> str:
        """Demands an abort in the first stage, with one of these codes."""
        await until("the rollout ends", self.has_ended, ENDS_WITHIN_S)
        # A liveness probe turns a hang into the end of a process.
        if "hang" in codes and any(pod.probe_kills for pod in self.service.pods):
            codes = {*codes, *ENDS}
        if self.change["state"] != "aborted" or self.change["stage"] != 1 or self.code not in codes:
            raise Failure(f"expected an abort in stage 1 with {' or '.join(sorted(codes))}, but {self}")
        if self.code in ("failed_route", "client_errors") and not re.search(COUNTS, self.change["reason"]):
            raise Failure(f"expected the counts of both sides in the reason, but {self}")
        return f"`{self.code}` after {self.seconds:.0f} s"

    def harmed(self, symptom: Symptom, at_most: int) -> str:
        """Demands that callers have seen the harm, and that the change has reached no more pods than this."""
        pods = self.service.pods
        harmed = [pod for pod in pods if any(map(symptom, pod.calls))]
        reached = [pod for pod in pods if pod in harmed or pod.has_served(NEW)]
        if not harmed:
            raise Failure(f"no caller saw the harm, and {self}")
        if len(reached) > at_most:
            raise Failure(f"the change reached {len(reached)} pods instead of at most {at_most}, and {self}")
        return f"{len(reached)} of {len(pods)} pods"

    async def applies(self) -> str:
        await until("the rollout ends", self.has_ended, ENDS_WITHIN_S)
        if self.change["state"] != "applied":
            raise Failure(f"the change is harmless, but {self}")
        return f"applied after {self.seconds:.0f} s"

    async def passes(self) -> str:
        """Demands that all callers get the change, and that no call has failed."""
        summary = await self.applies()
        await self.service.serves(NEW)
        equal("failed calls", self.service.failures(), {})
        return summary

    def __str__(self) -> str:
        return (f"it was {self.change['state']} after {self.seconds:.0f} s (stage {self.change.get('stage')}, "
                f"{self.code}: {self.change.get('reason')}); failed calls: {self.service.failures()}")

    async def _follow(self) -> None:
        """Keeps the request's JSON whenever its code changes."""
        while not self.has_ended():
            await asyncio.sleep(POLL_PAUSE_S)
            previous = self.code
            self.change = await self.service.operator.get(f"changes/{self.number}")
            self.seconds = time.monotonic() - self._began
            if self.code != previous or self.has_ended():
                name = f"change-{self.number}-{self.seconds:03.0f}s-{self.code}.json"
                (self.service.folder / name).write_text(json.dumps(self.change, indent=1))
