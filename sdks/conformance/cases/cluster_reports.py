"""What a real cluster makes of measures, held-back keys and crashes."""
from flags.answers import Question, ask_provider, flag, write_flags
from harness.checks import contains, equal, eventually
from harness.states import limits
from harness.testbed import Testbed, case
from harness.web import NEVER_SLOW_MS, WebServer


@case()
def measures_and_a_needed_restart_reach_the_fleet(t: Testbed) -> None:
    project = t.project()
    project.put("pool", limits(1))
    app = t.open(project, slow_after_ms=NEVER_SLOW_MS)
    app.at_start("pool")
    server = WebServer(app)
    project.hears()
    for status in (200, 404, 429, 500):
        server.get(f"/status/{status}")
    app.call("job", outcome="ok", count=2)
    project.put("pool", limits(2))
    project.hears_work(started=6, finished=6, timed=3, client_errors=1, throttled=1, failed=1)
    equal("the fault in the measures", project.report().get("measure_fault"), None)
    project.hears_keys("needs_restart", "pool")


@case()
def a_kill_switch_arrives_while_another_config_is_held_back(t: Testbed) -> None:
    project = t.project()
    write_flags(project, {"cart": flag(defaultVariant="on")})
    for key in ("the.invalid", "later"):
        project.put(key, limits(1))
    app = t.open(project).bind("the.invalid", "later")
    question = Question("cart", "boolean", {})
    eventually("the flag", lambda: ask_provider(app, [question])[0].value, True)
    project.put("the.invalid", limits(-1))
    project.hears(rejected=["the.invalid"])

    project.command("flag", "kill", "cart", "--wait", "--wait-timeout=5m")
    equal("the flag after `flag kill --wait`", ask_provider(app, [question])[0].value, False)
    project.put("later", limits(2))
    project.hears(rejected=["the.invalid", "later"])
    contains("the reason", project.reason("later"), "the.invalid")


@case()
def a_reported_crash_aborts_the_rollout(t: Testbed) -> None:
    project = t.project()
    project.put("a", limits(1))
    t.own_driver()
    app = t.open(project).bind("a")
    project.hears_health("ok")
    rollout = project.roll_out({"a": limits(2)})
    project.hears(applied=[rollout])
    app.dies("no shards")
    project.ends(rollout, "aborted")
    equal("the code of the reason", project.change(rollout)["rollout"]["reason_code"], "crashed")
