"""The start at a busy node, which accepts the stream long before it sends the first state."""
import time

from harness.checks import equal, eventually, until_passes
from harness.script import no_leader
from harness.starts import ENDLESS_MS
from harness.states import limits, state
from harness.trial import Trial, case
from harness.wire import Request

TIMEOUT_MS = 2000


def accept_and_outlast_the_timeout(request: Request) -> None:
    request.begin_stream(heartbeat_ms=ENDLESS_MS)
    time.sleep(TIMEOUT_MS / 1000 + 0.5)


def starts_on_a_late_state(t: Trial, **options: object) -> None:
    def answer(request: Request) -> None:
        accept_and_outlast_the_timeout(request)
        request.write(state(10, {"a": limits(1)}, full=True))
        request.hang()

    def attempt() -> None:
        script = t.script(nodes=2)
        script.on_stream = answer
        equal("the source", t.open(script, timeout_ms=TIMEOUT_MS, **options).call("source"), "cluster")
        equal("the ordinary and the stale streams", (len(script.streams), len(script.stale_streams)), (1, 0))

    # On a stalled machine, even the head of the response may be too late.
    until_passes(attempt)


@case()
def an_accepted_stream_outlasts_the_timeout(t: Trial) -> None:
    starts_on_a_late_state(t)


@case(needs="max_age")
def an_accepted_stream_outlasts_the_timeout_with_a_maximum_age(t: Trial) -> None:
    starts_on_a_late_state(t, max_age_ms=ENDLESS_MS)


@case()
def the_grace_ends_with_its_stream(t: Trial) -> None:
    def answer(request: Request) -> None:
        accept_and_outlast_the_timeout(request)
        request.drop()

    script = t.script()
    script.next_streams.append(answer)
    script.on_stream, script.on_stale_stream = no_leader, script.follow
    equal("the source", t.open(script, timeout_ms=TIMEOUT_MS).call("source"), "stale")


@case(awaits_sdk_limit=True)
def stale_configs_follow_the_grace(t: Trial) -> None:
    def answer(request: Request) -> None:
        request.begin_stream(heartbeat_ms=ENDLESS_MS)
        request.hang()

    script = t.script()
    script.on_stream, script.on_stale_stream = answer, script.follow
    eventually("the source", lambda: t.open(script, timeout_ms=TIMEOUT_MS).call("source"), "stale")
