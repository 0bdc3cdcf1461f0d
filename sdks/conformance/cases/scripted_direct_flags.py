"""The direct call for a flag, in a process without OpenFeature."""
from flags.answers import Question, ask_directly
from flags.switch import OFF, ON
from harness.checks import contains, equal, eventually, until_passes
from harness.driver import Client
from harness.testbed import Testbed, case

from .scripted_used_keys import await_reports, named


def value(app: Client, key: str, kind: str = "boolean") -> object:
    return ask_directly(app, [Question(key, kind, {})])[0]


@case()
def a_direct_call_is_counted_and_uses_its_flag(t: Testbed) -> None:
    script = t.script({"cart": ON, "other": OFF})
    script.report_after_ms = 200
    app = t.open(script)
    equal("the results", [value(app, "cart"), value(app, "cart"), value(app, "cart", "string"), value(app, "typo")],
          [True, True, "", False])
    script.hears_signal("flags", total=4, bad=2)
    eventually("the named keys", lambda: named(script), ["cart"])

    script.offer({7: {"cart": OFF, "other": ON}})
    script.hears(applied=[7])
    script.hears_keys("unused", "other")
    equal("the candidate", value(app, "cart"), False)
    script.hears_signal("flags", total=5, bad=2)


@case()
def a_failed_direct_call_is_logged_once(t: Testbed) -> None:
    script = t.script({"cart": ON})
    script.report_after_ms = 200
    app = t.open(script)
    equal("the results", [value(app, "tpyo") for _ in range(3)], [False] * 3)
    until_passes(lambda: contains("the log", app.driver.logged(), "tpyo"))
    await_reports(script)
    equal("the lines about it", sum("tpyo" in line for line in app.driver.logged().splitlines()), 1)
