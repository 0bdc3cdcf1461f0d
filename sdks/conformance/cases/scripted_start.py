"""Settings, credentials, and the start with and without a cache."""
import json
import os
import secrets
import socket

from harness.checks import DEADLINE_S, FAILING_START_MS, contains, equal, eventually, lacks, until_passes
from harness.script import Script
from harness.starts import BIG, ENDLESS_MS, SHORT_MS, fill_cache
from harness.states import Secret, limits
from harness.testbed import Testbed, case
from harness.wire import Request


def accept_only(script: Script, token: str) -> None:
    def answer(request: Request) -> None:
        if request.headers["Authorization"] == f"Bearer {token}":
            script.follow(request)
        else:
            request.refuse(401, "unauthenticated", "never", "the key is unknown")

    script.on_stream = answer


@case()
def variables_and_a_rotated_token_file(t: Testbed) -> None:
    script, other, file = t.script(nodes=2), t.script({"a": limits(5)}), t.folder / "token"
    file.write_text("gdn_first\n")
    accept_only(script, "gdn_first")
    t.own_driver(**script.variables() | {
        "GUARDIAN_TOKEN": "", "GUARDIAN_TOKEN_FILE": str(file), "GUARDIAN_ENVIRONMENT": "prod",
        "GUARDIAN_TIMEOUT": str(DEADLINE_S), "GUARDIAN_CACHE_DIR": str(t.cache)})
    app = t.client()
    app.call("open")
    script.hears()
    contains("the path of a report", script.reports[0].path, "/environments/prod/", f":{t.language}:")
    eventually("there is a cache", lambda: bool(t.cached()))
    file.write_text("gdn_second\n")
    accept_only(script, "gdn_second")
    script.reconnects()
    script.publish({"a": limits(2)})
    app.bind("a").runs("a", 2)
    eventually("the token of a report", lambda: script.reports[-1].headers["Authorization"], "Bearer gdn_second")
    # Options win over variables.
    accept_only(other, other.token)
    t.open(other).bind("a").runs("a", 5)


@case()
def a_replaced_key_reports_its_shutdown(t: Testbed) -> None:
    script, file = t.script(), t.folder / "token"
    file.write_text("gdn_first")
    t.own_driver(GUARDIAN_TOKEN_FILE=str(file))
    t.open(script, token=None)
    script.hears()
    file.write_text("gdn_second")
    script.publish({"b": limits(2)})
    script.hears()
    until_passes(lambda: equal("the key of the reports is that of the stream",
                               script.reports[-1].headers["Authorization"],
                               script.streams[-1].headers["Authorization"]))
    script.reconnects()
    script.publish({"a": limits(2)})
    eventually("the token of a report", lambda: script.reports[-1].headers["Authorization"], "Bearer gdn_second")
    equal("the shutdowns", [(it.headers["Authorization"], it.path, it.query) for it in script.shutdowns],
          [("Bearer gdn_first", script.reports[0].path, {"boot_id": [script.report()["boot_id"]]})])


@case()
def the_token_of_a_pod_is_exchanged_and_renewed(t: Testbed) -> None:
    script, file = t.script(), t.folder / "token"
    file.write_text("pod.token.first\n")
    accept_only(script, "access-1")
    t.own_driver(GUARDIAN_TRUST_RULE="pods", GUARDIAN_OIDC_TOKEN_FILE=str(file))
    app = t.open(script, token=None).bind("a", "b")
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    file.write_text("pod.token.second\n")
    accept_only(script, "access-2")
    script.reconnects()
    script.publish({"b": limits(2)})
    script.hears(applied=[7])
    equal("the exchanges", [json.loads(request.body) for request in script.exchanges],
          [{"project": script.name, "rule": "pods", "token": f"pod.token.{it}"} for it in ("first", "second")])
    equal("the calls for the candidate", app.calls("a"), [2])
    lacks("the log", t.driver.logged(), "pod.token", "access-1")


@case()
def a_missing_or_invalid_setting_is_named(t: Testbed) -> None:
    script = t.script()
    for option, variable in {"servers": "SERVER", "project": "PROJECT", "token": "TOKEN"}.items():
        contains("the error", t.open_fails(script, timeout_ms=ENDLESS_MS, **{option: None}), f"GUARDIAN_{variable}")
    invalid = script.urls[0].replace("http", "ftp")
    contains("the error", t.open_fails(script, timeout_ms=ENDLESS_MS, servers=[invalid]).lower(), "server")
    equal("requests", len(script.streams), 0)


@case()
def a_missing_config_names_its_place(t: Testbed) -> None:
    script = t.script()
    error = t.open(script, environment="staging").fails("bind", key="typo")
    contains("the error", error, "typo", f"environment staging of project {script.name}")


@case()
def a_refused_start_names_its_place(t: Testbed) -> None:
    script = t.script()
    accept_only(script, "another")
    contains("the error", t.open_fails(script, environment="staging"), f"environment staging of project {script.name}")


@case()
def a_wrong_path_names_its_variable(t: Testbed) -> None:
    script = t.script()
    script.on_stream = lambda request: request.refuse(404, "route_not_found", "never")
    contains("the error", t.open_fails(script), "GUARDIAN_SERVER")


@case()
def no_server_and_no_cache(t: Testbed) -> None:
    unused = t.enter_context(socket.socket())
    unused.bind(("127.0.0.1", 0))
    script, node = t.script(), f"127.0.0.1:{unused.getsockname()[1]}"
    error = t.open_fails(script, servers=[f"http://{node}"], timeout_ms=FAILING_START_MS)
    contains("the error", error, "no cache", node)


@case()
def a_wrong_key_fails_at_once_despite_a_cache(t: Testbed) -> None:
    script = t.script()
    fill_cache(t, script)
    accept_only(script, "another")
    contains("the error", t.open_fails(script, timeout_ms=ENDLESS_MS), "the key is unknown")


@case()
def a_start_from_the_cache_goes_on_connecting(t: Testbed) -> None:
    script = t.script()
    equal("the mode of the cache", oct(fill_cache(t, script).stat().st_mode & 0o777), "0o600")
    script.on_stream = Request.drop
    app = t.open(script, timeout_ms=SHORT_MS).bind("a")
    equal("the value", app.max("a"), BIG)
    script.publish({"a": limits(3)})
    script.on_stream = script.follow
    script.hears()
    app.runs("a", 3)
    equal("Last-Event-ID", script.streams[-1].last_id, None)


@case()
def the_cache_has_no_candidate_and_nothing_refused(t: Testbed) -> None:
    script = t.script()
    app = t.open(script).bind("a", "b")
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    script.publish({"b": limits(BIG)})
    until_passes(lambda: contains("the cache", t.cached(), str(BIG)))
    script.publish({"b": limits(4, "refuse")})
    script.hears(applied=[7], rejected=["b"])
    app.call("close")
    script.on_stream = Request.drop
    equal("the values", t.open(script, timeout_ms=SHORT_MS).bind("a", "b").snapshot(), {"a": 1, "b": BIG})


@case()
def a_damaged_cache_is_named_and_replaced(t: Testbed) -> None:
    script = t.script()
    file = fill_cache(t, script)
    script.on_stream = Request.drop
    for content in (file.read_bytes()[:-20], b"", b"[]", b"\xff\x00"):
        file.write_bytes(content)
        contains(f"the error for {content[-20:]!r}", t.open_fails(script, timeout_ms=SHORT_MS), "damaged")
    script.on_stream = script.follow
    t.open(script).bind("a")
    until_passes(lambda: contains("the cache", t.cached(), str(BIG)))


@case()
def the_cache_of_another_environment_is_not_used(t: Testbed) -> None:
    script = t.script()
    staging = fill_cache(t, script, environment="staging").rename(t.folder / "staging")
    script.publish({"a": limits(1)})
    staging.replace(fill_cache(t, script, environment="prod"))
    script.on_stream = Request.drop
    contains("the error", t.open_fails(script, environment="prod", timeout_ms=SHORT_MS), "belongs to another")
    contains("the error", t.open_fails(script, environment="test", timeout_ms=SHORT_MS), "no cache")


@case()
def the_newest_cache_with_a_shared_address_fits(t: Testbed) -> None:
    script = t.script(nodes=4)
    first, second, third, fourth = script.urls
    older = fill_cache(t, script, servers=[first])
    aside = older.rename(t.folder / "older")
    script.publish({"a": limits(1), "b": limits(2)})
    newer = fill_cache(t, script, servers=[first, second])
    os.utime(aside.rename(older), (0, newer.stat().st_mtime - 60))
    script.on_stream = Request.drop

    for other in ({"servers": [third, fourth]}, {"environment": "prod"}, {"service": "other"}, {"keys": ["a"]}):
        contains(f"the error with {other}", t.open_fails(script, timeout_ms=SHORT_MS, **other), "no cache")
    app = t.open(script, servers=[third, first], timeout_ms=SHORT_MS).bind("a", "b")
    equal("the values", app.snapshot(), {"a": BIG, "b": 2})
    equal("the source", app.call("source"), "cache")


@case()
def a_bind_uses_the_cached_version_of_a_shared_address(t: Testbed) -> None:
    script = t.script(nodes=2)
    file = fill_cache(t, script, servers=script.urls[:1])
    script.publish({"a": limits(-1)})
    app = t.open(script).bind("a")
    equal("the value", app.max("a"), BIG)
    script.publish({"a": limits(3)})
    app.runs("a", 3)
    app.call("close")
    contains("the cache of the old list", file.read_text(), str(BIG))


@case()
def a_cache_that_cannot_be_written_is_one_warning(t: Testbed) -> None:
    # Not even root can create a folder in a file.
    t.cache.touch()
    script = t.script()
    app = t.open(script, cache_dir=str(t.cache / "below")).bind("a")
    for number in (2, 3, 4):
        script.publish({"a": limits(number)})
        script.hears()
        app.runs("a", number)
    eventually("log lines with the folder", lambda: sum(str(t.cache) in it for it in t.driver.logged().split("\n")), 1)


@case()
def the_cache_has_no_secrets(t: Testbed) -> None:
    secret = secrets.token_hex(12)
    script = t.script({"a": limits(1), "db": Secret(limits(5, secret))})
    lacks("the cache", fill_cache(t, script).read_text(), secret, script.token)
    script.on_stream = Request.drop
    app = t.open(script, timeout_ms=SHORT_MS).bind("a")
    contains("the error", app.fails("bind", key="db").lower(), "db", "cache", "secrets")


@case()
def the_cache_has_secrets_if_asked(t: Testbed) -> None:
    script = t.script({"a": limits(1), "db": Secret(limits(5, "the password"))})
    fill_cache(t, script, cache_secrets=True)
    script.on_stream = Request.drop
    equal("the secret", t.open(script, timeout_ms=SHORT_MS, cache_secrets=True).bind("db").note("db"), "the password")
