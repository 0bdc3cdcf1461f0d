"""The program of the flag benchmark. sdks/conformance/README.md describes its protocol."""

import json
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ldclient import Config, Context, LDClient
from ldclient.integrations import Files
from openfeature import api
from openfeature.evaluation_context import EvaluationContext
from openfeature.provider import FeatureProvider
from openfeature.provider.no_op_provider import NoOpProvider
from yggdrasil_engine.engine import UnleashEngine

from guardian_config import Guardian, open_guardian
from guardian_config.flags import GuardianProvider

type User = dict[str, str]
#: Evaluates a flag for all users, and returns the checksum. Each has its own loop, so that no wrapper is timed.
type Pass = Callable[[str], int]


def direct(guardian: Guardian, users: list[User]) -> Pass:
    flags, contexts = guardian.flags(), list(enumerate(users, 1))
    return lambda key: sum([number for number, context in contexts if flags.is_on(key, context)])


def through_openfeature(domain: str, provider: FeatureProvider, users: list[User]) -> Pass:
    api.set_provider_and_wait(provider, domain)
    client = api.get_client(domain)
    contexts = list(enumerate((EvaluationContext(user["targetingKey"], attributes(user)) for user in users), 1))
    return lambda key: sum([number for number, context in contexts if client.get_boolean_value(key, False, context)])


def launchdarkly(client: LDClient, users: list[User]) -> Pass:
    members = ({"kind": "user", "key": user["targetingKey"], **attributes(user)} for user in users)
    contexts = list(enumerate(map(Context.from_dict, members), 1))
    return lambda key: sum([number for number, context in contexts if client.variation(key, context, False)])


def unleash(file: Path, users: list[User]) -> Pass:
    """`check_enabled` is its quicker call, because it counts nothing."""
    engine = UnleashEngine()
    engine.take_state(file.read_text())
    contexts = list(enumerate(({"userId": user["targetingKey"], "properties": attributes(user)} for user in users), 1))
    return lambda key: sum([number for number, context in contexts if engine.check_enabled(key, context).is_enabled])


def attributes(user: User) -> dict[str, Any]:
    return {name: value for name, value in user.items() if name != "targetingKey"}


def measure(run_pass: Pass, key: str, passes: int, thread_count: int) -> tuple[int, int, int]:
    checksums: list[int] = []

    def run() -> None:
        checksums.append(sum(run_pass(key) for _ in range(passes)))

    threads = [threading.Thread(target=run) for _ in range(thread_count)]
    cpu, wall = time.process_time_ns(), time.perf_counter_ns()
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return time.process_time_ns() - cpu, time.perf_counter_ns() - wall, sum(checksums)


def main() -> None:
    folder = Path(sys.argv[1])
    users = json.loads((folder / "contexts.json").read_text())
    # With a file as its source, and without events and diagnostics, it opens no connection.
    source = Files.new_data_source(paths=[str(folder / "launchdarkly.json")])
    config = Config("unused", update_processor_class=source, send_events=False, diagnostic_opt_out=True)

    with open_guardian(service="flag-speed") as guardian, LDClient(config) as peer:
        contenders = {
            "direct": direct(guardian, users),
            "openfeature": through_openfeature("guardian", GuardianProvider(guardian), users),
            "no-op": through_openfeature("no-op", NoOpProvider(), users),
            "launchdarkly": launchdarkly(peer, users),
            "unleash": unleash(folder / "unleash.json", users),
        }
        print(*contenders, "threads", flush=True)
        for line in sys.stdin:
            name, key, passes, threads = line.split()
            print(*measure(contenders[name], key, int(passes), int(threads)), flush=True)


if __name__ == "__main__":
    main()
