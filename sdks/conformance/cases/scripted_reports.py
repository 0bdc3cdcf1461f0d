"""What an instance says about itself, and what it must never say."""
import base64
import json
import re
import secrets
import urllib.parse

from harness.checks import contains, equal, eventually, lacks
from harness.states import Secret, Unreadable, limits
from harness.testbed import Testbed, case
from harness.wire import Request


@case()
def requests_name_the_instance_and_its_selection(t: Testbed) -> None:
    script = t.script()
    selection = {"keys": ["a", "b"], "prefixes": ["x."], "consumers": ["shop-1.0"]}
    t.open(script, environment="prod", labels={"zone": "north"}, **selection)
    script.hears()
    script.hears_health("ok")
    stream, [(instance, report)] = script.streams[0], script.instances().items()
    equal("the path", stream.path, f"/api/v1/projects/{script.name}/environments/prod/watch")
    equal("the query", stream.query, {"form": ["state"], "reveal": ["true"], "key": ["a", "b"], "prefix": ["x."]})
    equal("Authorization", stream.headers["Authorization"], f"Bearer {script.token}")
    equal("the id without its host", re.sub(r"^[\w.@-]+", "", instance), f":{t.service}:0")
    contains("Guardian-Instance", stream.headers["Guardian-Instance"],
             f'"{instance}"', ';zone="north"', f';service="{t.service}"')
    equal("the selection", {name: report.get(name) for name in selection}, selection)
    equal("the labels", report["labels"], {"zone": "north", "service": t.service})
    equal("sdk without its version", re.sub(r"/\d+\.\d+\.\d+$", "/VERSION", report["sdk"]), f"{t.language}/VERSION")
    lacks("the log", t.driver.logged(), script.token)


@case()
def signals_count_from_the_start(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    app = t.open(script)
    app.call("observe", name="not a name!", ok=True, count=3)
    for number in range(9):
        app.call("observe", name=f"job{number}", ok=True, count=100)
    expected = {f"job{number}": {"total": 100, "bad": 0} for number in range(8)}
    eventually("the signals", lambda: script.report().get("signals"), expected)
    app.call("observe", name="job0", ok=False, count=3)
    eventually("the signals", lambda: script.report()["signals"], expected | {"job0": {"total": 103, "bad": 3}})


@case()
def a_report_stays_within_its_limits(t: Testbed) -> None:
    """The scripted node checks the limits of each report."""
    script = t.script()
    t.open(script).bind("a")
    for padding in ("", "x"):
        script.publish({"a": limits(2, f"refuse\r\n\tthis{padding}" + "😀" * 600)})
        script.hears(rejected=["a"])
    script.publish({f"k{number}": Unreadable("long " * 200) for number in range(40)})
    eventually("the number of rejected keys", lambda: len(script.report().get("rejected", [])), 16)


@case()
def reasons_and_logs_mask_secrets(t: Testbed) -> None:
    old, new = (f'{secrets.token_hex(8)}"/{secrets.token_hex(6)}' for _ in range(2))
    script = t.script({"a": limits(1), "db": Secret(limits(1, old))})
    app = t.open(script).bind("a")
    script.publish({"db": Secret(limits(1, new))}, {7: {"a": limits(2)}})
    script.hears(applied=[7])
    forms = [old, new, new[3:12], json.dumps(new)[1:-1], urllib.parse.quote(new, safe=""),
             base64.b64encode(new.encode()).decode()]
    app.call("reject", reason="cannot sign in with " + " or ".join(forms))
    script.hears(rejected=[7])
    contains("the reason", script.reason(7), "cannot sign in with ***")
    lacks("the reason and the log", script.reason(7) + t.driver.logged(), *(form[:9] for form in forms))


@case()
def the_words_of_parsers_and_callbacks_are_masked(t: Testbed) -> None:
    first, second, third = (secrets.token_hex(12) for _ in range(3))
    script = t.script({"a": limits(1), "b": Secret(limits(first), "/max")})
    # A routine report ends the rejection of the failed bind.
    script.report_after_ms = 200
    app = t.open(script).bind("a")
    said = app.fails("bind", key="b")
    script.publish({"b": None}, {7: {"a": Secret(limits(2, f"refuse {second}"))}})
    script.hears(rejected=[7])
    script.publish({"a": Secret(limits(third), "/max")}, {})
    script.hears(rejected=["a"])
    said += "".join(report.body.decode() for report in script.reports) + t.driver.logged()
    lacks("errors, reports and the log", said, first[:9], second[:9], third[:9])


@case()
def the_mask_confirms_no_guess(t: Testbed) -> None:
    script = t.script({"a": limits(1), "db": Secret(limits(1, "correct-horse-battery"))})
    t.open(script).bind("a")
    script.publish({"a": limits(2, "refuse correct-ho")})
    script.hears(rejected=["a"])
    contains("the reason", script.reason("a"), "refuse correct-ho")


@case()
def reports_share_one_kept_connection(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 15000
    t.open(script)
    script.hears()
    script.publish({"a": limits(2)})
    script.hears()
    changed_at = script.reports[-1].received_at
    eventually("a routine report", lambda: script.reports[-1].received_at > changed_at + 10)
    equal("the connections", len({report.connection for report in script.reports}), 1)


@case()
def a_shutdown_is_repeated_if_its_kept_connection_closes(t: Testbed) -> None:
    def close_at_first_shutdown(request: Request) -> None:
        if script.shutdowns == [request]:
            request.drop()
        else:
            script.acknowledge(request)

    script = t.script()
    script.on_report = close_at_first_shutdown
    app = t.open(script).bind("a")
    script.hears()
    app.call("close")
    equal("the shutdowns", len(script.shutdowns), 2)


@case()
def a_kept_connection_that_was_closed_loses_nothing(t: Testbed) -> None:
    def answer_and_close(request: Request) -> None:
        script.acknowledge(request)
        request.drop()

    script = t.script()
    script.on_report = answer_and_close
    app = t.open(script).bind("a")
    script.hears()
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    equal("7 was reported as pending", [7] in [json.loads(it.body).get("pending") for it in script.reports], True)
    app.call("close")
    equal("the shutdowns", len(script.shutdowns), 1)
