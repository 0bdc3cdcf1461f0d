"""The loss of a node, a majority and the whole cluster. An instance of each language lives through each outage."""
import os
import signal

from harness.checks import equal, eventually
from harness.driver import PATIENCE, Client
from harness.live import Project
from harness.states import limits
from harness.testbed import Testbed, outage
from harness.wire import Gate
from nodes import Node


def start_at(beds: list[Testbed], victim: Node, survivor: Node) -> tuple[Project, dict[str, Client]]:
    """Opens clients that stream from `victim`, and can move to `survivor`."""
    project, gate = beds[0].project(), Gate(survivor.port)
    beds[0].callback(gate.close)
    project.cluster.entry = survivor
    project.put("a", limits(1))
    apps = {t.language: t.open(project, servers=[victim.url, gate.url]).bind("a") for t in beds}
    gate.is_open = True
    all_run(project, apps, 1)
    return project, apps


def all_run(project: Project, apps: dict[str, Client], expected: int) -> None:
    eventually("the values", lambda: {name: app.max("a") for name, app in apps.items()}, dict.fromkeys(apps, expected))
    eventually("the fleet", lambda: sorted((it["sdk"].partition("/")[0], it["state"]) for it in project.instances()),
               sorted((name.split()[0], "current") for name in apps))


@outage
def an_abort_reaches_the_clients_of_a_frozen_node(beds: list[Testbed]) -> None:
    leader, follower, _ = beds[0].cluster().leader_first()
    project, apps = start_at(beds, follower, leader)
    rollout = project.roll_out({"a": limits(2)})
    all_run(project, apps, 2)
    os.kill(follower.pid, signal.SIGSTOP)
    try:
        project.abort(rollout)
        all_run(project, apps, 1)
    finally:
        os.kill(follower.pid, signal.SIGCONT)


@outage
def the_leader_is_killed(beds: list[Testbed]) -> None:
    cluster = beds[0].cluster()
    leader, follower, _ = cluster.leader_first()
    project, apps = start_at(beds, leader, follower)
    leader.kill()
    try:
        project.put("a", limits(2))
        all_run(project, apps, 2)
    finally:
        leader.start(cluster.program)
        leader.ready()


@outage
def a_start_without_a_majority_during_a_rollout(beds: list[Testbed]) -> None:
    cluster, project = beds[0].cluster(), beds[0].project()
    *lost, survivor = cluster.leader_first()
    cluster.entry = survivor
    project.put("a", limits(1))
    project.put("db", limits(5, "the password"), secrets=["/note"])
    running = {t.language: t.open(project, cache_dir=str(t.folder / "other")).bind("a") for t in beds}
    all_run(project, running, 1)
    rollout = project.roll_out({"a": limits(2)})
    all_run(project, running, 2)
    # A linearizable read makes the survivor catch up.
    project.call("GET", "configs/db")
    for t in beds:
        # Lifts the limit of 2 s on the request for stale configs.
        t.own_driver(**PATIENCE)

    for node in lost:
        node.kill()
    try:
        new = {f"{t.language} new": t.open(project, timeout_ms=200).bind("a", "db") for t in beds}
        equal("the starts", {name: (app.call("source"), app.max("a"), app.note("db")) for name, app in new.items()},
              dict.fromkeys(new, ("stale", 1, "the password")))
    finally:
        for node in lost:
            node.start(cluster.program)
        for node in lost:
            node.ready()

    project.abort(rollout)
    project.put("a", limits(3))
    all_run(project, running | new, 3)
    equal("the sources", {name: app.call("source") for name, app in new.items()}, dict.fromkeys(new, "cluster"))


@outage
def a_start_from_the_cache_and_a_restore(beds: list[Testbed]) -> None:
    cluster, project = beds[0].cluster(), beds[0].project()
    project.put("a", limits(1))
    cluster.back_up()
    apps = {t.language: t.open(project).bind("a") for t in beds}
    eventually("those without a cache", lambda: [t.language for t in beds if not t.cached()], [])
    project.put("a", limits(2, "not saved"))
    eventually("those with an old cache", lambda: [t.language for t in beds if "not saved" not in t.cached()], [])
    cluster.stop()
    apps |= {f"{t.language} from the cache": t.open(project, timeout_ms=200).bind("a") for t in beds}
    eventually("the values", lambda: {name: app.max("a") for name, app in apps.items()}, dict.fromkeys(apps, 2))
    cluster.restore()
    all_run(project, apps, 1)
    # The same version as the one that was lost, with another document.
    project.put("a", limits(3))
    all_run(project, apps, 3)
