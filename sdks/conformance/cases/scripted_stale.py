"""The start, and the status of a flag provider, while no node has a leader."""
from harness.checks import contains, equal, eventually, lacks
from harness.script import Action, Script, no_leader
from harness.starts import BIG, SHORT_MS, fill_cache
from harness.states import Configs, Secret, heartbeat, limits, state
from harness.testbed import Testbed, case
from harness.wire import Request


def stale(revision: int, configs: Configs) -> Action:
    """Answers with a state in two parts, which has a candidate that no client may take."""
    def answer(request: Request) -> None:
        request.begin_stream()
        request.write(state(revision, {"a": limits(98)}, full=True, more=True))
        request.write(state(revision, configs, {7: {"a": limits(99)}}))
        request.write(heartbeat(revision, leaderless=True))
        request.hang()

    return answer


def lose_leader(script: Script, *answers: Action) -> None:
    """Each node answers requests for stale configs in its own way."""
    by_url = dict(zip(script.urls, answers, strict=True))
    script.on_stream = no_leader
    script.on_stale_stream = lambda request: by_url[f"http://127.0.0.1:{request.port}"](request)


@case()
def a_start_takes_the_newest_stale_configs(t: Testbed) -> None:
    script = t.script(nodes=4)
    script.publish({"a": limits(3)}, step=900_000)
    lose_leader(script, stale(8, {"a": limits(2)}), lambda request: request.refuse(401, "unauthenticated", "never"),
                stale(765_432, {"a": limits(BIG), "b": Secret(limits(1, "the password"))}), Request.drop)
    app = t.open(script, keys=["a", "b"], timeout_ms=SHORT_MS).bind("a", "b")

    equal("the values", (app.max("a"), app.note("b")), (BIG, "the password"))
    equal("the source", app.call("source"), "stale")
    query = {"form": ["state"], "reveal": ["true"], "key": ["a", "b"], "consistency": ["stale"]}
    equal("the query", script.stale_streams[0].query, query)
    words = ("stale configs", script.urls[2], "765432")
    eventually(f"a log line with {words}",
               lambda: any(all(word in line for word in words) for line in t.driver.logged().split("\n")))
    attempts = len(script.streams)
    eventually("another attempt", lambda: len(script.streams) > attempts)
    equal("the reports", len(script.reports), 0)
    lacks("the cache", t.cached(), str(BIG))

    script.on_stream = script.follow
    script.hears()
    app.runs("a", 3)
    eventually("the source", lambda: app.call("source"), "cluster")
    equal("Last-Event-ID", script.streams[-1].last_id, None)


@case()
def only_a_newer_cache_wins(t: Testbed) -> None:
    script = t.script()
    fill_cache(t, script)
    for lead, expected in {0: ("stale", 2), 1: ("stale", 2), -1: ("cache", BIG)}.items():
        lose_leader(script, stale(script.revision + lead, {"a": limits(2)}))
        app = t.open(script, timeout_ms=SHORT_MS).bind("a")
        equal(f"the start when the node leads by {lead}", (app.call("source"), app.max("a")), expected)
        app.call("close")


@case()
def an_invalid_stale_config_yields_to_the_cached_version(t: Testbed) -> None:
    script = t.script()
    fill_cache(t, script)
    lose_leader(script, stale(script.revision + 1, {"a": limits(-1), "b": limits(2)}))
    equal("the values", t.open(script, timeout_ms=SHORT_MS).bind("b", "a").snapshot(), {"a": BIG, "b": 2})


@case()
def a_pod_starts_on_stale_configs(t: Testbed) -> None:
    script = t.script()
    lose_leader(script, stale(9, {"a": limits(2)}))
    t.own_driver(GUARDIAN_TRUST_RULE="pods", GUARDIAN_OIDC_TOKEN="pod.token")
    equal("the value", t.open(script, token=None, timeout_ms=SHORT_MS).bind("a").max("a"), 2)
    contains("Authorization", script.stale_streams[0].headers["Authorization"], "Bearer access-")


@case(needs="max_age")
def a_client_with_a_maximum_age_starts_on_stale_configs(t: Testbed) -> None:
    script = t.script()
    lose_leader(script, stale(9, {"a": limits(2)}))
    app = t.open(script, max_age_ms=3_000_000, timeout_ms=SHORT_MS).bind("a")
    equal("the start", (app.call("source"), app.max("a")), ("stale", 2))


@case(awaits_sdk_limit=True)
def a_silent_node_does_not_hold_the_start(t: Testbed) -> None:
    script = t.script()
    lose_leader(script, Request.hang)
    contains("the error", t.open_fails(script, timeout_ms=SHORT_MS), script.urls[0], "no cache")


@case()
def a_failed_start_names_every_node(t: Testbed) -> None:
    script = t.script(nodes=3)
    script.on_stream = no_leader
    answers = [f"node {url.rpartition(':')[2]} has no leader" for url in script.urls]
    contains("the error", t.open_fails(script, timeout_ms=SHORT_MS), *script.urls, *answers, "no cache")


@case()
def a_provider_is_stale_during_an_outage(t: Testbed) -> None:
    script = t.script(nodes=2)
    running = t.open(script)
    eventually("the status", lambda: running.call("flags_status"), "READY")
    lose_leader(script, stale(script.revision, {"a": limits(1)}), no_leader)
    script.reconnects(lambda request: request.write(heartbeat(script.revision, leaderless=True)))
    apps = [running, t.open(script, timeout_ms=SHORT_MS)]

    eventually("the statuses", lambda: [app.call("flags_status") for app in apps], ["STALE", "STALE"])
    question = {"key": "a", "type": "object", "context": {}}
    equal("the values", [app.call("flags", evaluations=[question])[0]["value"] for app in apps], [limits(1)] * 2)
    script.on_stream = script.follow
    eventually("the statuses", lambda: [app.call("flags_status") for app in apps], ["READY", "READY"])
