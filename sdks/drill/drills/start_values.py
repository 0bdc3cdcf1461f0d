"""Changes of a host that applications read only at their start. The next rolling restart is the first to test them."""
import asyncio
import contextlib
import json
import socket
import time
from functools import partial
from typing import Any

from harness.checks import Failure, equal
from rig.case import Case
from rig.frameworks import FASTAPI_SETTINGS, SPRING
from rig.processes import until
from rig.service import LIMITS, NEW, OLD, Service

WAREHOUSE = "checkout.warehouse"
PODS = 2
# The case has one port on each of these addresses of the loopback interface. The wrong one refuses connections.
OLD_HOST, NEW_HOST, WRONG_HOST = "127.0.0.1", "127.0.0.2", "127.0.0.3"
GUARD_WITHIN_S = 300


async def start_warehouses(service: Service) -> int:
    """Returns their port. Each tells its label to whoever connects."""
    def greet(label: str, _: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer):
            writer.write(label.encode())

    old = await service.enter_async_context(await asyncio.start_server(partial(greet, OLD), OLD_HOST, 0))
    port = int(old.sockets[0].getsockname()[1])
    await service.enter_async_context(await asyncio.start_server(partial(greet, NEW), NEW_HOST, port))
    service.enter_context(socket.socket()).bind((WRONG_HOST, port))
    return port


async def change_host(service: Service, key: str, host: str, guard: str) -> int:
    """Starts the service, and changes its host in a protected environment. Returns the number of the change."""
    operator = service.operator
    service.path = "/warehouse"
    service.variables["IMPORTS"] = ",".join(f"guardian:{it}" for it in sorted({LIMITS, key}))
    await operator.set(LIMITS, {"label": OLD, "action": "answer"})
    await operator.set(WAREHOUSE, {})
    await operator.set(key, {"warehouse": {"host": OLD_HOST, "port": await start_warehouses(service)}}, "--merge")
    await operator.run("policy", "set", "--approvals=0", "--min-stages=5%", "--min-bake=5s", f"--min-guard={guard}")
    for pod in await service.add_pods(PODS):
        pod.has_traffic = True
    await service.serves(OLD)

    await operator.set(key, {"warehouse": {"host": host}}, "--merge")
    number = max(int(change["id"]) for change in (await operator.get("changes"))["items"])
    await guard_after(service, number, "watching", becomes="waiting")
    await service.serves(OLD)
    return number


async def guard_after(service: Service, number: int, *states: str, becomes: str) -> dict[str, Any]:
    """Waits until the guard has left these states, and demands the next one."""
    deadline = time.monotonic() + GUARD_WITHIN_S
    while True:
        change = await service.operator.get(f"changes/{number}")
        guard = dict(change.get("guard", {}))
        if guard.get("state") == becomes:
            (service.folder / f"change-{number}-{becomes}.json").write_text(json.dumps(change, indent=1))
            return guard
        if guard.get("state") not in states or time.monotonic() > deadline:
            raise Failure(f"expected a guard that is {becomes}, but the change is {change['state']} with {guard}")
        await asyncio.sleep(0.5)


async def rolling_restart(service: Service) -> None:
    """Replaces a pod only when its successor is ready, as Kubernetes does. A successor has no cache."""
    for old in list(service.pods):
        [new] = await service.add_pods(1)
        new.has_traffic = True
        await until(f"{new.folder.name} has callers", partial(len, new.calls))
        await old.remove()


async def wrong_host(service: Service, key: str = WAREHOUSE) -> str:
    number = await change_host(service, key, WRONG_HOST, guard="5m")
    await rolling_restart(service)
    guard = await guard_after(service, number, becomes="undone")
    await service.serves(OLD)

    first = service.pods[PODS]
    equal("the pods that have crashed", [pod.folder.name for pod in service.pods if pod.crashes], [first.folder.name])
    equal("failed calls", service.failures(), {})
    return f"only the first new pod crashes, and no call fails; undone: {guard['reason']}"


async def new_host(service: Service, key: str = WAREHOUSE) -> str:
    number = await change_host(service, key, NEW_HOST, guard="15s")
    await rolling_restart(service)
    await service.serves(NEW)
    guard = await guard_after(service, number, "waiting", "watching", becomes="passed")

    equal("the guard's marks", {mark for mark in ("untested", "ended_early") if guard.get(mark)}, set())
    equal("failed calls", service.failures(), {})
    return "the guard waits for the restart, and then passes as tested; no call fails"


CASES = [
    *(Case(topic, play, framework) for framework in (FASTAPI_SETTINGS, SPRING)
      for topic, play in (("wrong-host", wrong_host), ("new-host", new_host))),
    # The config also has properties that are live.
    Case("wrong-host-beside-live", partial(wrong_host, key=LIMITS), SPRING),
    Case("new-host-beside-live", partial(new_host, key=LIMITS), SPRING),
]
