"""Changes without stages: what still arrives, what `--wait` says, and what opens an alert."""
import asyncio
import json
import re
import shlex
import time
from functools import partial

from harness.checks import Failure, contains, equal
from rig.case import Case
from rig.frameworks import SHORT_LIVED_FLASK
from rig.processes import until
from rig.rollout import POLL_PAUSE_S
from rig.service import BANNER, FLAG, LIMITS, NEW, OLD, POOL, Service

# How long callers may need to notice what `--wait` has confirmed.
NOTICE_WITHIN_S = 10
ALERT_WITHIN_S = 300


async def cause_refusal(service: Service) -> None:
    result = await service.operator.attempt("set", LIMITS, json.dumps({"label": 7, "action": "answer"}), "--wait")
    equal("the success of --wait for an invalid config", result.status == 0, False)
    contains("its output", result.output, "label")


async def kill_switch(service: Service) -> str:
    service.path = "/flag"
    await service.start()
    await cause_refusal(service)
    await service.serves("true")

    await service.operator.run("flag", "kill", FLAG, "--wait")
    await service.serves("false", NOTICE_WITHIN_S)
    return "`--wait` succeeds, and the flag is off for all callers"


async def held_back(service: Service) -> str:
    service.path = "/banner"
    await service.start()
    await cause_refusal(service)

    result = await service.operator.attempt("set", BANNER, json.dumps({"text": NEW}), "--wait")
    await service.serves(OLD)
    equal("the success of --wait for a config that is held back", result.status == 0, False)
    contains("its output", result.output, LIMITS)

    await service.operator.set(LIMITS, {"label": OLD, "action": "answer"}, "--wait")
    await service.serves(NEW, NOTICE_WITHIN_S)
    return "`--wait` fails and names the refused key; the change arrives with the repair"


async def needs_restart(service: Service) -> str:
    service.path = "/pool"
    await service.start()
    result = await service.operator.set(POOL, {"size": 20}, "--wait")
    contains("the output of --wait", result.output, "restart")
    await service.serves("10")

    await asyncio.gather(*(pod.terminate() for pod in service.pods))
    await service.serves("20")
    return "`--wait` succeeds and asks for a restart, which brings the value"


async def invalid_stable(service: Service) -> str:
    await service.start()
    await cause_refusal(service)

    boots = {pod: pod.log.read_text().count("Booting worker") for pod in service.pods}
    await until("each pod has recycled three workers",
                lambda: all(pod.log.read_text().count("Booting worker") >= boots[pod] + 3 for pod in boots))
    await service.serves(OLD)

    await service.operator.set(LIMITS, {"label": NEW, "action": "answer"})
    await service.serves(NEW)
    equal("failed calls", service.failures(), {})
    return "new workers start from the cache and take the repair; no call fails"


async def alert(service: Service, action: str) -> str:
    operator = service.operator
    await service.start()
    await operator.set(LIMITS, {"label": NEW, "action": action})
    began = time.monotonic()
    await until("calls fail", service.failures)

    while not any(it["kind"] == "harm_after_change" for it in (await operator.get("alerts"))["items"]):
        if time.monotonic() - began > ALERT_WITHIN_S:
            raise Failure(f"no alert after {ALERT_WITHIN_S} s; failed calls: {service.failures()}")
        await asyncio.sleep(POLL_PAUSE_S)
    seconds = time.monotonic() - began

    listing = await operator.run("alert", "list")
    if not (command := re.search(r"guardian (rollback [^`\n]*)", listing.output)):
        raise Failure(f"the alert has no rollback command: {listing.output}")
    await operator.run(*shlex.split(command[1]), "--yes")
    await service.serves(OLD)
    return f"an alert after {seconds:.0f} s, whose rollback command ends the harm"


CASES = [
    Case("kill-switch", kill_switch),
    Case("held-back", held_back),
    Case("needs-restart", needs_restart),
    Case("invalid-stable", invalid_stable, SHORT_LIVED_FLASK),
    Case("alert-errors", partial(alert, action="fail"), is_messy=True),
    Case("alert-hang", partial(alert, action="hang")),
]
