"""The start at a busy node, which accepts the stream long before it sends the first state.

Only the default timeout has a grace. One that the user has set is a limit.
"""
import time

from harness.checks import contains, equal, eventually, until_passes
from harness.script import no_leader
from harness.starts import ENDLESS_MS
from harness.states import limits, state
from harness.testbed import Testbed, case
from harness.wire import Request

DEFAULT_TIMEOUT_S = 5
SET_TIMEOUT_S = 3
# Less than the grace, and less than the time for stale configs.
LATENESS_MAX_S = 1.5


def accept_and_outlast_the_timeout(request: Request) -> None:
    request.begin_stream(heartbeat_ms=ENDLESS_MS)
    time.sleep(DEFAULT_TIMEOUT_S + 0.5)


def accept_and_hang(request: Request) -> None:
    request.begin_stream(heartbeat_ms=ENDLESS_MS)
    request.hang()


def starts_on_a_late_state(t: Testbed, **options: object) -> None:
    def answer(request: Request) -> None:
        accept_and_outlast_the_timeout(request)
        request.write(state(10, {"a": limits(1)}, full=True))
        request.hang()

    def attempt() -> None:
        script = t.script(nodes=2)
        script.on_stream = answer
        equal("the source", t.open(script, timeout_ms=None, **options).call("source"), "cluster")
        equal("the ordinary and the stale streams", (len(script.streams), len(script.stale_streams)), (1, 0))

    # On a stalled machine, even the head of the response may be too late.
    until_passes(attempt)


@case()
def an_accepted_stream_outlasts_the_timeout(t: Testbed) -> None:
    starts_on_a_late_state(t)


@case(needs="max_age")
def an_accepted_stream_outlasts_the_timeout_with_a_maximum_age(t: Testbed) -> None:
    starts_on_a_late_state(t, max_age_ms=ENDLESS_MS)


@case()
def the_grace_ends_with_its_stream(t: Testbed) -> None:
    def answer(request: Request) -> None:
        accept_and_outlast_the_timeout(request)
        request.drop()

    script = t.script()
    script.next_streams.append(answer)
    script.on_stream, script.on_stale_stream = no_leader, script.follow
    equal("the source", t.open(script, timeout_ms=None).call("source"), "stale")


@case(awaits_sdk_limit=True)
def stale_configs_follow_the_grace(t: Testbed) -> None:
    script = t.script()
    script.on_stream, script.on_stale_stream = accept_and_hang, script.follow
    eventually("the source", lambda: t.open(script, timeout_ms=None).call("source"), "stale")


def fails_by_the_timeout(t: Testbed, **options: object) -> None:
    script = t.script()
    script.on_stream = script.on_stale_stream = accept_and_hang

    def attempt() -> None:
        began = time.monotonic()
        contains("the error", t.open_fails(script, **options), "no cache")
        late_s = time.monotonic() - began - SET_TIMEOUT_S
        equal(f"whether a start that ends {late_s:.1f} s late is in time", -0.1 < late_s < LATENESS_MAX_S, True)

    until_passes(attempt)


@case(awaits_sdk_limit=True)
def the_variable_of_the_timeout_is_a_limit(t: Testbed) -> None:
    t.own_driver(GUARDIAN_TIMEOUT=str(SET_TIMEOUT_S))
    fails_by_the_timeout(t, timeout_ms=None)


@case(awaits_sdk_limit=True)
def the_option_of_the_timeout_is_a_limit(t: Testbed) -> None:
    fails_by_the_timeout(t, timeout_ms=SET_TIMEOUT_S * 1000)


@case(needs="max_age", awaits_sdk_limit=True)
def the_timeout_is_a_limit_with_a_maximum_age(t: Testbed) -> None:
    fails_by_the_timeout(t, timeout_ms=SET_TIMEOUT_S * 1000, max_age_ms=ENDLESS_MS)


@case()
def a_current_state_wins_until_the_limit(t: Testbed) -> None:
    def attempt() -> None:
        script = t.script()

        def answer_after_the_stale_configs(request: Request) -> None:
            request.begin_stream(heartbeat_ms=ENDLESS_MS)
            eventually("a request for stale configs", lambda: bool(script.stale_streams))
            time.sleep(0.3)
            request.write(state(10, {"a": limits(1)}, full=True))
            request.hang()

        script.on_stream, script.on_stale_stream = answer_after_the_stale_configs, script.follow
        equal("the source", t.open(script, timeout_ms=SET_TIMEOUT_S * 1000).call("source"), "cluster")

    until_passes(attempt)
