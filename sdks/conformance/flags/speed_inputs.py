"""The five flags and the users of the flag benchmark, drawn from a seed, in the formats of Guardian and its peers."""
import random
import string
from typing import Any, NamedTuple

from .answers import Context, flag

CONTEXTS = 128
SEGMENT_SIZES = (1_000, 10_000)
SPLIT_PERCENT = 25
# With keys of this length, the large segment still fits into a rule.
KEY_LENGTHS = (6, 10)
PLANS = ("free", "pro", "team", "trial")


class Case(NamedTuple):
    """A boolean flag. It is on for a plan, for a percentage, for the users of a segment, or else for everyone."""

    name: str
    key: str
    plan: str = ""
    percent: int = 0
    users: tuple[str, ...] = ()

    @property
    def segment(self) -> str:
        return f"{self.key}-users"


class Inputs(NamedTuple):
    cases: list[Case]
    contexts: list[Context]


def draw(seed: int) -> Inputs:
    chance = random.Random(seed)

    def word(least: int, most: int) -> str:
        return "".join(chance.choices(string.ascii_lowercase + string.digits, k=chance.randint(least, most)))

    users = list(dict.fromkeys(word(*KEY_LENGTHS) for _ in range(2 * max(SEGMENT_SIZES))))
    askers, others = users[:CONTEXTS], users[CONTEXTS:]
    contexts = [{"targetingKey": user, "plan": chance.choice(PLANS), "country": word(2, 2),
                 "email": f"{user}@a.example"} for user in askers]

    cases = [Case("static", f"f{word(6, 16)}"), Case("rule", f"f{word(6, 16)}", plan=chance.choice(PLANS)),
             Case("split", f"f{word(6, 16)}", percent=SPLIT_PERCENT)]
    for size in SEGMENT_SIZES:
        members = chance.sample(askers, CONTEXTS // 2) + chance.sample(others, size - CONTEXTS // 2)
        chance.shuffle(members)
        cases.append(Case(f"{size:,} users", f"f{word(6, 16)}", users=tuple(members)))
    return Inputs(cases, contexts)


def for_guardian(case: Case) -> dict[str, Any]:
    if case.percent:
        return flag(targeting={"fractional": [["on", case.percent], ["off", 100 - case.percent]]})
    if case.plan:
        return flag(targeting={"if": [{"==": [{"var": "plan"}, case.plan]}, "on", "off"]})
    if case.users:
        return flag(targeting={"if": [{"if": [f"segment:{case.segment}", False, False]}, "on", "off"]})
    return flag(defaultVariant="on")


def for_launchdarkly(cases: list[Case]) -> dict[str, Any]:
    """What its SDKs read from a file, and what its service sends."""
    def definition(case: Case) -> dict[str, Any]:
        clauses = []
        if case.plan:
            clauses.append({"contextKind": "user", "attribute": "plan", "op": "in", "values": [case.plan]})
        if case.users:
            clauses.append({"attribute": "", "op": "segmentMatch", "values": [case.segment]})
        rules = [{"id": "r", "variation": 0, "clauses": [it | {"negate": False}], "trackEvents": False}
                 for it in clauses]
        shares = [{"variation": 0, "weight": case.percent * 1000},
                  {"variation": 1, "weight": (100 - case.percent) * 1000}]
        otherwise = {"rollout": {"variations": shares}} if case.percent else {"variation": len(rules)}
        return {"key": case.key, "version": 1, "on": True, "salt": "s", "variations": [True, False], "offVariation": 1,
                "prerequisites": [], "targets": [], "rules": rules, "fallthrough": otherwise, "clientSide": False}

    segments = {case.segment: {"key": case.segment, "version": 1, "salt": "s", "included": case.users, "excluded": [],
                               "rules": []} for case in cases if case.users}
    return {"flags": {case.key: definition(case) for case in cases}, "segments": segments}


def for_unleash(cases: list[Case]) -> dict[str, Any]:
    """The response of its client API."""
    def one_of(name: str, values: tuple[str, ...]) -> dict[str, Any]:
        return {"contextName": name, "operator": "IN", "values": values, "inverted": False, "caseInsensitive": False}

    def feature(number: int, case: Case) -> dict[str, Any]:
        strategy: dict[str, Any] = {"name": "default", "parameters": {}, "segments": [number] if case.users else [],
                                    "constraints": [one_of("plan", (case.plan,))] if case.plan else []}
        if case.percent:
            strategy["name"] = "flexibleRollout"
            strategy["parameters"] = {"rollout": str(case.percent), "stickiness": "default", "groupId": case.key}
        return {"name": case.key, "enabled": True, "strategies": [strategy], "variants": []}

    segments = [{"id": number, "constraints": [one_of("userId", case.users)]}
                for number, case in enumerate(cases) if case.users]
    return {"version": 2, "features": [feature(*it) for it in enumerate(cases)], "segments": segments}
