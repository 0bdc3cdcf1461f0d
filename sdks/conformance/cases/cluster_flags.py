"""The direct call and the provider, with the server's OFREP as the oracle. GUARDIAN_FLAGS_SEED chooses other rules."""
import os
import threading

from flags.answers import Answer, Question, ask_directly, ask_provider, ask_server, failed, flag, write_flags
from flags.comparison import Comparison
from flags.rules import VARIANTS, Generator
from flags.samples import forms, rules, targeted
from harness.checks import equal, eventually
from harness.driver import Client
from harness.live import NodeWithDatabase
from harness.testbed import Testbed, case
from harness.wire import Gate

CONTEXTS = 30
FOR_STAFF = flag(targeting={"if": [{"var": "staff"}, "on"]})
MATCH, OFF = Answer(True, "on", "TARGETING_MATCH"), Answer(False, "off", "STATIC")
NOT_FOUND = failed("boolean", "FLAG_NOT_FOUND")

comparisons: dict[int, Comparison] = {}
preparing = threading.Lock()


def comparison_for(t: Testbed, seed: int) -> Comparison:
    """All languages share the flags and the server's answers."""
    with preparing:
        if seed not in comparisons:
            generator = Generator(seed)
            contexts = [{}, *map(generator.context, range(CONTEXTS))]
            comparisons[seed] = Comparison(t.project(), [*forms(), *rules(generator)], contexts)
        return comparisons[seed]


def evaluate(app: Client, key: str, kind: str = "boolean") -> Answer:
    """The provider's answer. The direct call must agree, unless the flag has changed between the two."""
    questions = [Question(key, kind, {"targetingKey": "ann", "staff": True})]
    [before], [direct], [after] = (ask(app, questions) for ask in (ask_provider, ask_directly, ask_provider))
    if before == after:
        equal(f"the direct call for {key} as {kind}", direct, after.value)
    return after


@case()
def random_rules_give_the_answers_of_the_server(t: Testbed) -> None:
    comparison = comparison_for(t, int(os.environ.get("GUARDIAN_FLAGS_SEED", "1")))
    reasons = [answer.reason for answers in comparison.expected for answer in answers]
    equal("the server's reasons", set(reasons), {"STATIC", "DEFAULT", "TARGETING_MATCH", "DISABLED", "ERROR"})
    equal("most rules choose a variant", reasons.count("TARGETING_MATCH") > len(reasons) / 2, True)
    comparison.check(t.open(comparison.project))


@case()
def long_and_foreign_keys_keep_their_buckets(t: Testbed) -> None:
    """The lengths are those around which CBOR's header and the last word of the hash change."""
    project = t.project()
    split = targeted("split", {"fractional": [[name, 1] for name in VARIANTS]}).definition
    types = {"k" * length: "integer" for length in (1, 2, 3, 4, 23, 24, 200)}
    write_flags(project, dict.fromkeys(types, split))
    app = t.open(project)
    lengths = (1, 2, 3, 4, 5, 6, 8, 12, 23, 24, 64, 86, 255, 256, 2000)
    users = [letter * length for letter in "aü日😀" for length in lengths]
    for user in [*users, "ann-é", "é-ann", "ann😀bob"]:
        context = {"targetingKey": user}
        questions = [Question(key, kind, context) for key, kind in types.items()]
        equal(f"the buckets of {user:.30}, of length {len(user)}", ask_directly(app, questions),
              [answer.value for answer in ask_server(project, types, context)])


@case()
def a_flag_is_created_changed_and_deleted(t: Testbed) -> None:
    project = t.project()
    app = t.open(project)
    equal("an unknown flag", evaluate(app, "cart"), NOT_FOUND)
    write_flags(project, {"cart": flag()})
    eventually("the new flag", lambda: evaluate(app, "cart"), OFF)
    write_flags(project, {"cart": FOR_STAFF})
    eventually("the changed flag", lambda: evaluate(app, "cart"), MATCH)
    project.call("DELETE", "configs/cart", headers={"If-Match": '"2"'})
    eventually("the deleted flag", lambda: evaluate(app, "cart"), NOT_FOUND)


@case()
def a_flag_follows_its_segment(t: Testbed) -> None:
    project = t.project()
    write_flags(project, {"beta": {"users": []}}, "guardian.segment")
    write_flags(project, {"cart": flag(targeting={"if": [{"if": ["segment:beta", False, False]}, "on", "off"]})})
    app = t.open(project)
    outside = Answer(False, "off", "TARGETING_MATCH")
    equal("an empty segment", evaluate(app, "cart"), outside)
    write_flags(project, {"beta": {"users": ["bob", "ann"]}}, "guardian.segment")
    eventually("a listed user", lambda: evaluate(app, "cart"), MATCH)
    equal("no targeting key", ask_provider(app, [Question("cart", "boolean", {})]), [outside])
    write_flags(project, {"beta": {"condition": {"!": {"var": "staff"}}}}, "guardian.segment")
    eventually("a condition", lambda: evaluate(app, "cart"), outside)

    write_flags(project, {"beta": {"attribute": "tenant", "users": ["acme", "007", "17"]}}, "guardian.segment")
    tenants = [17, "acme", 0, 7, True, ["acme"], {"id": 1}]
    questions = [Question("cart", "boolean", {"tenant": tenant}) for tenant in tenants]
    eventually("a list as text", lambda: ask_provider(app, questions), [MATCH] * 2 + [outside] * 5)
    everyone = {"==": [{"fractional": [["in", 100], ["out", 0]]}, "in"]}
    write_flags(project, {"beta": {"condition": everyone}}, "guardian.segment")
    eventually("a percentage", lambda: evaluate(app, "cart"), MATCH)
    equal("nothing to hash", ask_provider(app, [Question("cart", "boolean", {})]), [outside])


@case()
def only_its_schema_makes_a_config_a_flag(t: Testbed) -> None:
    project, types = t.project(), {"cart": "object", "size": "integer"}
    project.put("cart", FOR_STAFF)
    project.put("size", 3)
    app = t.open(project)
    equal("plain configs", [evaluate(app, key, kind) for key, kind in types.items()], ask_server(project, types, {}))
    write_flags(project, {"cart": FOR_STAFF})
    eventually("the same document as a flag", lambda: evaluate(app, "cart"), MATCH)


@case()
def another_type_gives_the_default_of_the_code(t: Testbed) -> None:
    project = t.project()
    values = {"boolean": True, "string": "1", "integer": 1, "float": 1.5, "object": {"a": 1}}
    write_flags(project, {key: flag(value, value) for key, value in values.items()})
    app = t.open(project)
    # OpenFeature for JavaScript has one type of number.
    convertible = [("integer", "float"), *([("float", "integer")] if t.language == "node" else [])]
    for key, value in values.items():
        for kind in values:
            fits = kind == key or (key, kind) in convertible
            equal(f"{value!r} as {kind}", evaluate(app, key, kind),
                  Answer(value, "off", "STATIC") if fits else failed(kind, "TYPE_MISMATCH"))


@case()
def a_rollout_reaches_only_its_cohort_until_the_abort(t: Testbed) -> None:
    project = t.project()
    write_flags(project, {"cart": flag(), "old": flag()})
    canary, other = (t.open(project, labels={"zone": zone}) for zone in "ab")

    def answers(app: Client) -> list[Answer]:
        return [evaluate(app, "cart"), evaluate(app, "old")]

    equal("before the rollout", answers(canary), [OFF, OFF])
    plan = {"stages": [{"selector": {"zone": "a"}, "bake_seconds": 0, "manual": True}]}
    rollout = project.roll_out({"cart": FOR_STAFF, "old": None}, plan)
    eventually("in the cohort", lambda: answers(canary), [MATCH, NOT_FOUND])
    write_flags(project, {"later": flag()})
    eventually("a later change", lambda: [evaluate(app, "later") for app in (canary, other)], [OFF, OFF])
    equal("in the cohort and outside", [answers(canary), answers(other)], [[MATCH, NOT_FOUND], [OFF, OFF]])
    project.abort(rollout)
    eventually("after the abort", lambda: answers(canary), [OFF, OFF])


@case()
def flags_work_in_an_outage_and_from_the_cache(t: Testbed) -> None:
    project, gate = t.project(), Gate(t.cluster().entry.port)
    t.callback(gate.close)
    write_flags(project, {"cart": FOR_STAFF})
    project.put("hidden", flag("s3cr3t-on", "plain"), schema={"name": "guardian.flag"}, secrets=["/variants/on"])
    gate.is_open = True
    running = t.open(project, servers=[gate.url])
    equal("a flag with a secret", evaluate(running, "hidden", "string"), Answer("plain", "off", "STATIC"))
    eventually("the cache has the flag", lambda: "staff" in t.cached())
    gate.close()
    started = t.open(project, servers=[gate.url], timeout_ms=200)
    equal("in the outage", evaluate(running, "cart"), MATCH)
    equal("from the cache", evaluate(started, "cart"), MATCH)
    equal("a flag that the cache leaves out", evaluate(started, "hidden", "string"), failed("string", "GENERAL"))


@case()
def the_server_tells_used_keys_from_followed_ones(t: Testbed) -> None:
    # The shared cluster has no database, and so no last uses.
    node = NodeWithDatabase(t.folder)
    t.enter_context(node)
    node.start()
    project = node.project("uses")
    write_flags(project, {"cart": flag(), "stale": flag()})
    project.put("bound", {"max": 1})
    app = t.open(project).bind("bound")
    project.hears()
    equal("the flag", evaluate(app, "cart"), OFF)
    app.call("close")

    def states() -> dict[str, str]:
        return {item["key"]: item["state"] for item in project.cluster.call("GET", f"{project.path}/uses")["items"]}

    eventually("the last uses", states, {"bound": "used", "cart": "used", "stale": "unused"})
