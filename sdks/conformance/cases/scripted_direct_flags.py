"""The direct call for a flag. Only a case that also asks the provider has OpenFeature in its process."""
from flags.answers import Question, ask_directly, ask_provider, flag
from flags.switch import OFF, ON
from harness.checks import contains, equal, eventually, until_passes
from harness.driver import Client
from harness.states import Flag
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
    equal("the results", [value(app, "absent-flag") for _ in range(3)], [False] * 3)
    until_passes(lambda: contains("the log", app.driver.logged(), "absent-flag"))
    await_reports(script)
    equal("the lines about it", sum("absent-flag" in line for line in app.driver.logged().splitlines()), 1)


@case()
def a_numeric_targeting_key_fails_only_where_it_is_read_directly_or_by_a_provider(t: Testbed) -> None:
    def rule(targeting: object) -> Flag:
        return Flag(flag("on", "off", targeting=targeting))

    split, key = {"fractional": [["on", 1]]}, {"var": "targetingKey"}
    served = {
        "plain": "on",
        "static": Flag(flag("on", "off", defaultVariant="on")),
        "disabled": Flag(flag("on", "off", state="DISABLED", targeting=split)),
        "killed": rule({"if": ["killed", "off", split]}),
        "plan": rule({"if": [{"==": [{"var": "plan"}, "pro"]}, "on", split]}),
        "split-by-plan": rule({"fractional": [{"var": "plan"}, ["on", 1]]}),
    }
    failing = {
        "split": rule(split),
        "list": rule({"if": [{"in": [{"cat": [key]}, ["42"]]}, "on", "off"]}),
        "var-with-default": rule({"if": [{"var": ["targetingKey", "ann"]}, "on", "off"]}),
        "missing": rule({"if": [{"missing": "targetingKey"}, "on", "off"]}),
    }
    script = t.script(served | failing)
    script.report_after_ms = 200
    app = t.open(script)
    questions = [Question(name, "string", {"targetingKey": 42, "plan": "pro"}) for name in served | failing]
    values = ["on", "on", "", "off", "on", "on"] + [""] * len(failing)

    equal("the direct results", ask_directly(app, questions), values)
    script.hears_signal("flags", total=len(questions), bad=len(failing))
    answers = ask_provider(app, questions)
    equal("the provider's results", [it.value for it in answers], values)
    equal("its errors", [it.error for it in answers], [""] * len(served) + ["INVALID_CONTEXT"] * len(failing))
    script.hears_signal("flags", total=2 * len(questions), bad=2 * len(failing))
