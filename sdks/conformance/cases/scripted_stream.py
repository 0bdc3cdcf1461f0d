"""Reading the state stream, and moving between nodes."""
import functools
import time

from harness.checks import contains, equal, eventually
from harness.states import Unreadable, event_id, heartbeat, limits, state
from harness.testbed import Testbed, case
from harness.wire import Request, event


@case()
def silence_moves_to_the_next_node(t: Testbed) -> None:
    def fall_silent(request: Request) -> None:
        request.write(heartbeat(script.revision, heartbeat_ms=100))
        request.hang()

    script = t.script(nodes=2)
    app = t.open(script).bind("a")
    silent = script.streams[-1].port
    equal("the client has moved", script.reconnects(fall_silent).port != silent, True)
    script.publish({"a": limits(2)})
    app.runs("a", 2)


@case()
def the_clients_of_a_failed_node_spread_over_the_others(t: Testbed) -> None:
    script, steps = t.script(nodes=3), set[int]()
    ports = [int(url.rpartition(":")[2]) for url in script.urls]
    for _ in range(40):
        script.next_streams.append(lambda request: request.refuse(503, "unavailable", "next-node"))
        t.open(script).call("close")
        failed, following = (ports.index(stream.port) for stream in script.streams[-2:])
        steps.add((following - failed) % 3)
        if len(steps) > 1:
            break
    equal("the distances from the failed node to the next", steps, {1, 2})


@case()
def silence_before_the_first_event(t: Testbed) -> None:
    def only_headers(request: Request) -> None:
        request.begin_stream(heartbeat_ms=100)
        request.hang()

    script = t.script(nodes=2)
    script.next_streams.append(only_headers)
    t.open(script).bind("a").runs("a", 1)


@case(awaits_sdk_limit=True)
def a_node_that_never_answers(t: Testbed) -> None:
    script = t.script(nodes=2)
    script.next_streams.append(Request.hang)
    t.open(script).bind("a").runs("a", 1)


@case()
def cut_at_every_byte_and_within_characters(t: Testbed) -> None:
    def trickle(request: Request, data: bytes) -> None:
        for byte in data:
            request.write(bytes([byte]))
            if not 32 <= byte < 128:
                time.sleep(0.005)

    note = "größer € 😀 \u2028 \u0085 \\n data: x"
    script = t.script({"a": limits(1, note)})
    script.write = trickle
    app = t.open(script).bind("a")
    equal("the note", app.note("a"), note)
    script.write = lambda request, data: trickle(request, data.replace(b"\n", b"\r\n"))
    script.publish({"a": limits(2, note)})
    app.runs("a", 2)
    equal("the note after lines with CR LF", app.note("a"), note)


@case()
def a_state_that_ends_early_is_discarded(t: Testbed) -> None:
    first = state(99, {"a": limits(99)}, more=True)
    whole = first + state(99, {"b": limits(99, "€")})

    def end_at(cut: int, request: Request) -> None:
        request.write(whole[:cut])
        if cut != len(first):
            request.write(b"")
        request.drop()

    for cut in (3, len(first), whole.index("€".encode()) + 1, whole.index(b"id: "), len(whole) - 4, len(whole) - 1):
        script = t.script()
        app = t.open(script).bind("a", "b")
        resumed = script.reconnects(functools.partial(end_at, cut))
        equal(f"Last-Event-ID after {whole[:cut][-20:]!r}", resumed.last_id, event_id(script.revision))
        script.publish({"b": limits(2)})
        app.runs("b", 2)
        equal("the calls", app.call("calls"), [["b", "2"]])


@case()
def a_line_of_more_than_1_mib(t: Testbed) -> None:
    note = "0123456789" * 100_000
    app = t.open(t.script({"a": limits(1, note), "b": limits(2, note)})).bind("b")
    equal("the note", app.note("b"), note)


@case()
def unknown_events_and_fields_are_ignored(t: Testbed) -> None:
    noise = b": comment\n\nretry: 5\n\nevent: later\ndata: not JSON\n\n" + event("news", {"revision": 99, "full": True})
    script = t.script({"a": {"max": 1, "unknown": [None]}})
    script.write = lambda request, data: request.write(noise + data.replace(b'"revision"', b'"new":[{}],"revision"'))
    app = t.open(script).bind("a")
    script.publish({"a": limits(2), "never-known": None})
    app.runs("a", 2)
    script.hears()


@case()
def what_a_proxy_says_is_a_failure_of_the_node(t: Testbed) -> None:
    def malformed(request: Request) -> None:
        request.begin_stream()
        request.write(b'event: state\ndata: {"revision":\nid: 99-5c0f\n\n')
        request.hang()

    script, html = t.script(nodes=2), {"Content-Type": "text/html"}
    script.next_streams += [
        lambda request: request.respond(200, html, b"<html>Sign in</html>"),
        lambda request: request.respond(403, html, b"<html>Forbidden</html>"),
        lambda request: request.respond(307, {"Location": f"{script.urls[0]}{request.path}?redirected=true"}),
        malformed,
    ]
    t.open(script).bind("a").runs("a", 1)
    equal("a redirect was followed", any("redirected" in stream.query for stream in script.streams), False)
    equal("Last-Event-ID after a malformed state", script.streams[4].last_id, None)


@case()
def parts_make_one_state(t: Testbed) -> None:
    script = t.script({key: limits(1) for key in "abcd"})
    app = t.open(script).bind(*"abcd")
    parts = (state(11, {"a": limits(99), "e": limits(99)}, {8: {"b": limits(99)}}, more=True)
             + state(11, {"a": limits(2), "c": limits(1)}, {7: {"c": limits(3)}}, more=True, full=True)
             + state(11, {"b": limits(2), "d": limits(1)}, {7: {"d": limits(3)}}))
    script.write = lambda request, _: request.write(parts)
    script.publish({})
    script.hears(applied=[7])
    equal("the calls", sorted(app.call("calls")), [["a", "2"], ["b", "2"], ["c", "3"], ["d", "3"]])
    app.fails("bind", key="e")


@case()
def a_heartbeat_advances_the_revision_and_the_id(t: Testbed) -> None:
    script = t.script()
    script.report_after_ms = 200
    app = t.open(script).bind("a")
    script.offer({7: {"a": limits(2)}})
    script.hears(applied=[7])
    script.publish({})
    script.hears(applied=[7])
    equal("Last-Event-ID", script.reconnects().last_id, event_id(script.revision))
    script.publish({"b": limits(2)})
    script.hears(applied=[7])
    equal("the calls", app.calls("a"), [2])


@case()
def heartbeats_cause_no_reports(t: Testbed) -> None:
    script, began = t.script(), time.monotonic()
    app = t.open(script).bind("a")
    script.hears()
    for _ in range(30):
        script.publish({})
        time.sleep(0.03)
    script.publish({"a": limits(2)})
    app.runs("a", 2)
    script.hears()
    # The start, the binding and the change cause a few. Routine reports are at least 12 s apart.
    allowed = 6 + (time.monotonic() - began) // 12
    equal(f"{len(script.reports)} reports are at most {allowed}", len(script.reports) <= allowed, True)


@case()
def a_leaderless_node_is_left_and_reports_follow(t: Testbed) -> None:
    script = t.script(nodes=2)
    t.open(script)
    script.hears()
    left = script.streams[-1].port
    moved = script.reconnects(lambda request: request.write(heartbeat(script.revision, leaderless=True)))
    equal("the client has moved", moved.port != left, True)
    eventually("a report to the new node", lambda: any(report.port == moved.port for report in script.reports))


@case()
def the_id_is_dropped_when_every_node_is_behind(t: Testbed) -> None:
    def answer(request: Request) -> None:
        if request.last_id == event_id(10):
            request.refuse(503, "behind", "next-node")
        else:
            script.follow(request)

    def lose_data(request: Request) -> None:
        script.publish({"a": limits(0), "b": None}, step=-5)
        request.drop()

    script = t.script(nodes=3)
    script.on_stream = answer
    app = t.open(script).bind("a")
    script.interrupt(lose_data)
    app.runs("a", 0)
    app.fails("bind", key="b")
    equal("nodes that were asked with the id", len({it.port for it in script.streams if it.last_id}), 3)
    eventually("applied_revision", lambda: script.report().get("applied_revision"), 5)


@case()
def retry_after_is_obeyed(t: Testbed) -> None:
    script = t.script()
    script.next_streams.append(lambda request: request.refuse(429, "rate_limited", "later"))
    t.open(script)
    # A lower bound: a slow machine only makes the pause longer.
    equal("the client has waited", script.streams[1].received_at - script.streams[0].received_at > 0.9, True)


@case()
def an_error_of_one_key_keeps_its_document(t: Testbed) -> None:
    script = t.script({"a": limits(1), "b": limits(1)})
    app = t.open(script).bind("a", "b")
    script.publish({"a": Unreadable("lacks the permission"), "b": limits(2)})
    script.hears(rejected=["a"])
    contains("the reason", script.reason("a"), "lacks the permission")
    equal("the values", app.snapshot(), {"a": 1, "b": 2})

    def send_full_state(request: Request) -> None:
        request.last_id = None
        script.follow(request)

    script.on_stream = send_full_state
    script.reconnects()
    script.publish({"b": limits(3)})
    eventually("the values after a full state", app.snapshot, {"a": 1, "b": 3})
    script.publish({"a": limits(4)})
    script.hears()
    app.runs("a", 4)


@case()
def a_node_without_the_root_key_is_left(t: Testbed) -> None:
    def lack_the_key(request: Request) -> None:
        request.begin_stream()
        request.write(state(9, {"a": Unreadable("no root key", "secret_key_unavailable", "next-node")}, full=True))
        request.hang()

    script = t.script(nodes=2)
    script.next_streams.append(lack_the_key)
    t.open(script).bind("a").runs("a", 1)


@case()
def other_keys_go_on_if_no_node_has_the_root_key(t: Testbed) -> None:
    script = t.script({"a": Unreadable("no root key", "secret_key_unavailable", "next-node"), "b": limits(1)}, nodes=2)
    app = t.open(script).bind("b")
    contains("the error", app.fails("bind", key="a"), "no root key")
    script.publish({"b": limits(2)})
    app.runs("b", 2)


@case()
def a_final_refusal_drops_candidates_and_is_logged_once(t: Testbed) -> None:
    script, detail = t.script(), f"the key of {t.service} was revoked"
    app = t.open(script).bind("a")
    script.offer({7: {"a": limits(2)}})
    app.runs("a", 2)
    script.on_stream = lambda request: request.refuse(401, "unauthenticated", "never", detail)
    script.reconnects()
    app.runs("a", 1)
    eventually("the client goes on trying", lambda: len(script.streams) >= 4)
    eventually("log lines with the cause", lambda: t.driver.logged().count(detail), 1)
    script.publish({"a": limits(3)}, {})
    script.on_stream = script.follow
    app.runs("a", 3)
