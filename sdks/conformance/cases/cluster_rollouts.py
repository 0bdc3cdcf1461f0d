"""Changes and rollouts on a real cluster. The fleet and the change requests say what an SDK has done."""
import secrets

from harness.checks import DEADLINE_S, Failure, contains, equal, eventually, lacks
from harness.driver import Client
from harness.example import Example
from harness.live import Project
from harness.source import observed_signals
from harness.states import limits
from harness.testbed import Testbed, case


def start(t: Testbed, *keys: str, **options: object) -> tuple[Project, Client]:
    project = t.project()
    for key in keys:
        project.put(key, limits(1))
    app = t.open(project, **options).bind(*keys)
    project.hears_health("ok")
    return project, app


@case()
def a_messy_day(t: Testbed) -> None:
    """A base, a policy, a secret and a large document in rollouts, while instances come and go."""
    project, cluster, secret, large = t.project(), t.cluster(), secrets.token_hex(12), "größer " * 20_000
    project.put("db", limits(1, secret), secrets=["/note"])
    project.put("large", limits(1, large))
    cluster.call("POST", f"{project.path}/environments", {"name": "prod", "base": "default"})
    project.environment = f"{project.path}/environments/prod"
    project.put("db", limits(2), mode="merge")
    project.call("PUT", "policy", {"approvals": 0, "min_plan": {"stages": [{"bake_seconds": 0}]}})
    plan = {"stages": [{"bake_seconds": 0, "manual": True}]}

    def join() -> Client:
        return t.open(project, environment="prod", health=True).bind("db", "large")

    leaver, stayer = join(), join()
    eventually("the health", lambda: [it.get("health") for it in project.instances()], [{"state": "ok"}] * 2)
    good = project.roll_out({"db": limits(9, secret[::-1]), "large": limits(3, large)}, plan)
    for app in (leaver, stayer):
        app.runs("large", 3)
    leaver.call("close")
    newcomer = join()
    newcomer.runs("large", 3)
    project.finish(good)
    bad = project.roll_out({"db": limits(9, f"refuse {secret}"), "large": limits(4)}, plan)
    reason = project.ends(bad, "aborted")
    contains("the reason", reason, "***")
    for app in (stayer, newcomer):
        equal("the values", app.snapshot(), {"db": 2, "large": 3})
        equal("the notes", [app.note("db"), app.note("large")], [secret[::-1], large])
    eventually("the fleet", lambda: [it["state"] for it in project.instances()], ["current"] * 2)
    eventually("there is a cache", lambda: bool(t.cached()))
    lacks("the reason, the log and the cache", reason + t.driver.logged() + t.cached(), secret, secret[::-1])


@case()
def a_good_change_passes_by_itself(t: Testbed) -> None:
    project, app = start(t, "a", health=True)
    app.call("observe", name="jobs", ok=True, count=20)
    project.ends(project.roll_out({"a": limits(2)}, {"stages": [{"bake_seconds": 1}]}), "applied")
    project.hears()
    equal("the calls", app.calls("a"), [2])
    equal("the signals", observed_signals(project.report()), {"jobs": {"total": 20, "bad": 0}})
    contains("sdk", project.report()["sdk"], f"{t.language}/0.")


@case()
def a_rejection_stops_a_rollout_at_once_or_late(t: Testbed) -> None:
    project, app = start(t, "a")
    contains("the reason", project.ends(project.roll_out({"a": limits(-1)}), "aborted"), "must not be negative")
    project.hears()
    late = project.roll_out({"a": limits(2)})
    project.hears(applied=[late])
    app.call("reject", reason="the queue grows")
    contains("the reason", project.ends(late, "aborted"), "the queue grows")
    eventually("the calls", lambda: app.calls("a"), [2, 1])


@case()
def of_two_rollouts_one_is_aborted(t: Testbed) -> None:
    project, app = start(t, "a", "b")
    first, second = project.roll_out({"a": limits(2)}), project.roll_out({"b": limits(3)})
    project.hears(applied=[first, second])
    project.abort(first)
    project.hears(applied=[second])
    project.finish(second)
    project.hears()
    equal("the calls", [app.calls("a"), app.calls("b")], [[2, 1], [3]])


@case()
def a_candidate_may_delete_only_what_is_not_bound(t: Testbed) -> None:
    project, app = start(t, "the.bound")
    project.put("unbound", limits(1))
    project.finish(project.roll_out({"unbound": None}))
    project.hears()
    contains("the reason", project.ends(project.roll_out({"the.bound": None}), "aborted"), "the.bound")
    equal("the value", app.max("the.bound"), 1)
    app.fails("bind", key="unbound")


@case()
def a_key_that_lacks_a_permission_and_is_then_revoked(t: Testbed) -> None:
    project = t.project()
    project.put("a", limits(1))
    key = project.create_key()
    app = t.open(project, token=key["key"]).bind("a")
    rollout = project.roll_out({"a": limits(2)})
    project.hears(applied=[rollout])
    project.put("db", limits(1, "the password"), secrets=["/note"])
    project.hears(applied=[rollout], rejected=["db"])
    contains("the error", app.fails("bind", key="db"), "config:secret:read")
    t.cluster().call("DELETE", f"{project.path}/api-keys/{key['id']}")
    app.runs("a", 1)
    configs = f"{project.path}/environments/default/configs?consistency=stale"
    eventually("what the nodes answer to the revoked key",
               lambda: {node.call(key["key"], "GET", configs).status for node in t.cluster().nodes}, {401})
    lacks("the error", t.open_fails(project, token=key["key"], timeout_ms=DEADLINE_S * 10_000), key["key"])


@case(needs="contract")
def the_contract_accepts_what_the_parser_accepts(t: Testbed) -> None:
    project, app = start(t, "a")
    project.call("PUT", "configs/a/contracts/shop", {"schema": app.call("contract", key="a")})
    project.put("a", {"max": 2**53 + 1, "note": "text", "unknown": True})
    app.runs("a", 2**53 + 1)
    for document in ([1], limits([1])):
        try:
            project.put("a", document)
        except Failure as refusal:
            contains("the refusal", str(refusal), "contract_violated")
        else:
            raise Failure(f"the contract accepts {document}")


@case(needs="example")
def the_installed_example_answers_and_reports_its_shutdown(t: Testbed) -> None:
    project, document = t.project(), {"max_items": 10, "currency": "EUR", "timeout_ms": DEADLINE_S * 1000}
    project.put("checkout.limits", document)
    with Example(t.language, project, t.folder) as example:
        equal("the response", example.get().json(), document)
        project.put("checkout.limits", document | {"max_items": 0})
        project.hears(rejected=["checkout.limits"])
        project.put("checkout.limits", document | {"max_items": 20})
        project.hears()
        equal("the response", example.get().json(), document | {"max_items": 20})
        eventually("the middleware counts", lambda: "http" in project.report().get("signals", {}))
    eventually("the fleet after TERM", project.instances, [])
