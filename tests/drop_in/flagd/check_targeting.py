"""Compares targeting with the evaluator of flagd, on random rules and contexts.

GUARDIAN_FLAGD_SEED and GUARDIAN_FLAGD_RULES choose other rules, and more of them.
"""
import collections
import json
import os
import subprocess

from bed import EVENTUALLY_S, check, sources, tool
from flagd.rules import Generator

RULES_PER_ROUND, CONTEXTS_PER_ROUND = 200, 25


def ask_flagd(flags, contexts):
    key = sources("flagd/oracle/main.go", "flagd/oracle/go.mod", "flagd/oracle/go.sum")
    folder = tool("flagd-oracle", key, 'go build -C "$HERE/flagd/oracle" -buildvcs=false -o "$PWD/oracle" .')
    request = json.dumps({"flags": flags, "contexts": contexts})
    return json.loads(subprocess.check_output([folder / "oracle"], input=request, text=True, timeout=EVENTUALLY_S))


def outcome(result):
    """What an application gets from a result of either evaluator."""
    reason = "ERROR" if "errorCode" in result else result["reason"]
    return (reason,) if reason in ("ERROR", "DISABLED") else (reason, result["variant"], result["value"])


def write_flags(bed, project, generator):
    """Writes random flags, and returns those that were accepted."""
    accepted = {}
    for number in range(RULES_PER_ROUND):
        key, flag = f"team.flag-{number}", generator.flag()
        written = bed.change("PUT", project.config_path("default", key) + "?allow=idle_rule",
                             {"content": flag, "schema": {"name": "guardian.flag"}}, {"If-None-Match": "*"}, (201, 422))
        if written.status == 201:
            accepted[key] = flag
        else:
            assert b"/targeting" in written.body, written
    return accepted


@check("flagd")
def targeting_agrees_with_flagd(bed):
    seed, rules = int(os.environ.get("GUARDIAN_FLAGD_SEED", "1")), int(os.environ.get("GUARDIAN_FLAGD_RULES", "600"))
    generator, reasons, differences, written, accepted = Generator(seed), collections.Counter(), [], 0, 0
    bed.use_leader()
    while written < rules:
        project = bed.project("flags")
        flags = write_flags(bed, project, generator)
        written, accepted = written + RULES_PER_ROUND, accepted + len(flags)
        contexts = [generator.context() for _ in range(CONTEXTS_PER_ROUND)]
        path = f"/compat/ofrep/{project.name}/default/ofrep/v1/evaluate/flags?consistency=linearizable"
        for context, expected in zip(contexts, ask_flagd(flags, contexts), strict=True):
            results = bed.change("POST", path, {"context": context}, retried=False).json()["flags"]
            assert sorted(result["key"] for result in results) == sorted(flags)
            for result in results:
                key = result["key"]
                reasons[outcome(result)[0]] += 1
                if outcome(result) != outcome(expected[key]):
                    differences.append({"rule": flags[key]["targeting"], "context": context, "guardian": result,
                                        "flagd": expected[key]})
    print(f"seed {seed}: {written} rules, {written - accepted} refused; {reasons.total()} evaluations "
          f"{dict(reasons.most_common())}; {len(differences)} differences")
    shortest = sorted(differences, key=lambda difference: len(str(difference["rule"])))[:5]
    assert not differences, "\n".join(json.dumps(difference) for difference in shortest)
    assert accepted > written * 0.7 and reasons["TARGETING_MATCH"] > reasons.total() / 2, "too little was compared"
