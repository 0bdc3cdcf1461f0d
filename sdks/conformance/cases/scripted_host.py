"""An SDK does no harm to its host, and says when its updates have ended."""
import time

from flags.switch import OFF, ON, variant
from harness.checks import Failure, contains, equal, eventually, until_passes
from harness.driver import Client, Driver
from harness.script import Action, Script, no_leader
from harness.starts import BIG, ENDLESS_MS, SHORT_MS
from harness.states import Secret, large_configs, limits, price_list, state
from harness.testbed import Testbed, case
from harness.wire import Request

CACHE_WARNING = "cannot write the cache"
MAX_AGE_MS, USES = 10, 20
# How long a client with a maximum age leaves the nodes alone after one was silent.
PAUSE_S = 30


def problem(app: Client, member: str) -> str:
    return str(app.call("status")[member] or "")


def read_old_values(app: Client) -> None:
    for _ in range(USES):
        time.sleep(2 * MAX_AGE_MS / 1000)
        equal("the old value", app.max("a"), 1)


@case()
def a_cache_that_cannot_be_written_shows_and_stops_no_change(t: Testbed) -> None:
    # Permissions do not stop root, but nobody can write below a file.
    obstacle = t.folder / "obstacle"
    obstacle.touch()
    t.cache = obstacle / "cache"
    driver, script = t.own_driver(), t.script()
    app = t.open(script).bind("a")

    for value in (2, 3):
        script.publish({"a": limits(value)})
        app.runs("a", value)
        script.hears()
    until_passes(lambda: contains("cache_error", problem(app, "cache_error"), str(t.cache)))
    until_passes(lambda: contains("the log", driver.logged(), CACHE_WARNING, str(t.cache)))
    equal("connection_error", problem(app, "connection_error"), "")

    obstacle.unlink()
    script.publish({"a": limits(BIG)})
    until_passes(lambda: contains("the cache", t.cached(), str(BIG)))
    eventually("cache_error after a write", lambda: problem(app, "cache_error"), "")
    equal("the warnings", driver.logged().count(CACHE_WARNING), 1)

    obstacle.rename(t.folder / "moved")
    obstacle.touch()
    script.publish({"a": limits(4)})
    app.runs("a", 4)
    eventually("the warnings after a new failure", lambda: driver.logged().count(CACHE_WARNING), 2)

    # A kill is often the last change for a long time, so the write must not wait for another.
    obstacle.unlink()
    app.call("close")
    script.on_stream = Request.drop
    equal("the value in an outage", t.open(script, timeout_ms=SHORT_MS).bind("a").max("a"), 4)


@case()
def a_used_secret_that_is_not_cached_warns_once(t: Testbed) -> None:
    def warnings() -> list[str]:
        return [line.lower() for line in driver.logged().splitlines() if "cannot start during an outage" in line]

    keys = ("db.bound", "db.at-start", "db.unused", "db.cached")
    driver = t.own_driver()
    script = t.script({"a": limits(1)} | {key: Secret(limits(1, "the password")) for key in keys})
    t.open(script, cache_secrets=True, cache_dir=str(t.folder / "with-secrets")).bind("db.cached")
    app = t.open(script).bind("a", "db.bound")
    app.at_start("db.at-start")
    eventually("the number of warnings", lambda: len(warnings()), 2)

    script.publish({"db.bound": Secret(limits(2, "another password"))})
    app.runs("db.bound", 2)
    app.call("close")
    equal("the warnings of each key", [sum(key in line for line in warnings()) for key in keys], [1, 1, 0, 0])
    for line in warnings():
        contains("the option in the warning", line, "cache", "secrets")


def lines_about_closing(driver: Driver) -> int:
    return sum("closed" in line for line in driver.logged().splitlines())


def close_and_see_it(app: Client) -> int:
    """Returns how many lines of the log then say `closed`."""
    equal("connection_error of an open client", problem(app, "connection_error"), "")
    before = lines_about_closing(app.driver)
    app.call("close")
    contains("connection_error", problem(app, "connection_error"), "closed")
    eventually("the log says that the client is closed", lambda: lines_about_closing(app.driver) > before)
    return lines_about_closing(app.driver)


@case()
def a_closed_client_says_so_and_warns_once_of_further_work(t: Testbed) -> None:
    driver, script = t.own_driver(), t.script()
    app = t.open(script).bind("a")
    script.hears()
    lines = close_and_see_it(app)

    app.call("job", outcome="ok", count=USES)
    equal("the value", app.max("a"), 1)
    contains("connection_error", problem(app, "connection_error"), "closed")
    driver.exits()
    equal("further lines with `closed`", lines_about_closing(driver) - lines, 1)


@case(needs="max_age")
def a_closed_client_with_a_maximum_age_warns_once_of_old_values(t: Testbed) -> None:
    driver, script = t.own_driver(), t.script()
    app = t.open(script, max_age_ms=MAX_AGE_MS).bind("a")
    lines = close_and_see_it(app)

    script.publish({"a": limits(2)})
    read_old_values(app)
    driver.exits()
    equal("further lines with `closed`", lines_about_closing(driver) - lines, 1)


def silence_costs_one_attempt(t: Testbed, nodes: int, silence: Action) -> None:
    script = t.script(nodes=nodes)
    # The timeout never passes, so only the limit of the silence can end a read.
    app = t.open(script, max_age_ms=MAX_AGE_MS, timeout_ms=ENDLESS_MS).bind("a")
    attempts: list[Request] = []

    def stay_silent(request: Request) -> None:
        attempts.append(request)
        silence(request)

    began = time.monotonic()
    script.on_stream = script.on_stale_stream = stay_silent
    eventually("a read has met the silence", lambda: app.max("a") == 1 and bool(attempts))
    read_old_values(app)

    # On a stalled machine, a pause may have ended meanwhile.
    allowed = 1 + int((time.monotonic() - began) / PAUSE_S)
    if len(attempts) > allowed:
        raise Failure(f"{USES} reads: expected at most {allowed} attempts, saw {len(attempts)}")
    equal("connection_error has a cause", bool(problem(app, "connection_error")), True)


@case(needs="max_age", awaits_sdk_limit=True)
def a_silent_node_holds_one_read(t: Testbed) -> None:
    silence_costs_one_attempt(t, 1, Request.hang)


@case(needs="max_age", awaits_sdk_limit=True)
def three_silent_nodes_hold_one_read(t: Testbed) -> None:
    silence_costs_one_attempt(t, 3, Request.hang)


@case(needs="max_age", awaits_sdk_limit=True)
def a_silent_stream_holds_one_read(t: Testbed) -> None:
    def send_only_the_head(request: Request) -> None:
        request.begin_stream(heartbeat_ms=ENDLESS_MS)
        request.hang()

    silence_costs_one_attempt(t, 3, send_only_the_head)


@case()
def a_small_change_beside_large_configs_arrives_and_is_cached(t: Testbed) -> None:
    # This is the JVM's default heap on a machine with 512 MB. The variable wins over the command line.
    t.own_driver(_JAVA_OPTIONS="-Xmx128m")
    note = 'a "quote", a \\, a line\nbreak, }] and é😀'
    script = t.script(large_configs() | {"a": limits(1), "prices0": price_list(0) | limits(2**63 - 1, note)})
    script.sends_parts = True
    app = t.open(script).bind("a")

    for value in (2, 3, BIG):
        script.publish({"a": limits(value)})
        app.runs("a", value)
    until_passes(lambda: contains("the cache", t.cached(), str(BIG)))
    equal("the status", app.call("status"), {"connection_error": None, "cache_error": None})
    app.call("close")

    script.on_stream = Request.drop
    started = t.open(script, timeout_ms=SHORT_MS).bind("a", "prices0")
    equal("the source", started.call("source"), "cache")
    equal("the values", started.snapshot(), {"a": BIG, "prices0": 2**63 - 1})
    equal("the note", started.note("prices0"), note)
    equal("the cached rows", t.cached().count("item "), str(large_configs()).count("item "))


def kill_during_a_refusal(t: Testbed, script: Script, app: Client) -> None:
    """Leaves a cache with the accepted configs and the killed flag."""
    equal("the flag", variant(app, "cart"), "on")
    script.publish({"a": limits(-1)})
    script.on_stream = script.follow
    script.hears(rejected=["a"])
    script.publish({"cart": OFF})
    until_passes(lambda: contains("the cache", t.cached(), "carts are lost"))
    app.call("close")
    script.on_stream = no_leader


@case()
def a_lagging_node_does_not_undo_a_cached_kill(t: Testbed) -> None:
    configs = {"a": limits(1), "cart": ON}
    script = t.script(configs)
    kill_during_a_refusal(t, script, t.open(script).bind("a"))

    def lag_behind(request: Request) -> None:
        request.begin_stream()
        request.write(state(script.revision - 1, configs | {"a": limits(-1)}, full=True))
        request.hang()

    script.on_stale_stream = lag_behind
    started = t.open(script, timeout_ms=SHORT_MS)
    equal("the flag and the source", (variant(started, "cart"), started.call("source")), ("off", "cache"))


@case()
def a_refusal_after_a_start_from_the_cache_keeps_the_key_of_a_secret(t: Testbed) -> None:
    script = t.script({"a": limits(BIG), "cart": ON, "db": Secret(limits(1, "the password"))})
    first = t.open(script).bind("a")
    until_passes(lambda: contains("the cache", t.cached(), str(BIG)))
    first.call("close")

    script.on_stream = no_leader
    kill_during_a_refusal(t, script, t.open(script, timeout_ms=SHORT_MS).bind("a"))
    error = t.open(script, timeout_ms=SHORT_MS).fails("bind", key="db", default=limits(7))
    contains("the error", error, "db", "secret")
