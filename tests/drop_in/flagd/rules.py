"""Random targeting rules and contexts. Most operands have the type that their operator expects; some do not."""
import random

VARIANTS = [*"abcdefghijklm", "7", "true", "false"]
NUMBERS = [0, -0.0, 1, 2, 3, -1, -4, 7, 18, 30, 100, 255, 65536, 10**6, 2**31, 2**53 + 1, 2**63, 1e20, 1e300, -1e19,
           0.5, 0.1, 1.5, -2.25, 17.4, 1e-5, 65504.5, 0.30000000000000004]
TEXTS = ["", " ", "a", "b", "ab", "abc", " pad\u00a0", "ann@example.com", "zoë@example.org", "@example", ".com",
         "日本語", "😀x", "0", "1", "30", "-1", "+2", ".5", "1e2", "1e999", "1_0", "_1", " 1", "Inf", "NaN", "-nan",
         "true", "null", "<&>", 'q"\\', "x" * 300]
VERSIONS = ["1", "1.2", "1.2.0", "1.2.3", "v1.2.3", "V1.10.0", "2.0.0", "0.0.0", "0.2.9", "1.2.3-rc.1", "1.2.3-rc.10",
            "1.2.3-rc", "1.2.3-2", "1.2.3-a-b", "1.2.3+build.05", "1.2.3-rc.1+x-y", "99999999999999999999.1.0", 1, 1.2]
NO_VERSIONS = ["", "01.2.3", "1.2-rc", "1+x", "1.2.3-01", "1.2.3-", "1.2.3.4", "1.2.3+", "1.x", "vv1", " 1.2.3", 10**6]
PATHS = {
    "number": ["age", "score", "device.width", "scores.0", "scores.1"],
    "text": ["email", "name", "targetingKey", "device.name", "groups.0", "$flagd.flagKey", ".name", "groups.1e0"],
    "version": ["version", "device.version"],
    "list": ["groups", "scores"],
    "other": ["beta", "device", "absent", "age.x", "groups.9", "groups.-1", "groups.x", "$flagd.forged"],
}
ALL_PATHS = [path for paths in PATHS.values() for path in paths]


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.pick = self.random.choice

    def chance(self, percent):
        return self.random.random() * 100 < percent

    def several(self, make, least=1, most=3):
        return [make() for _ in range(self.random.randint(least, most))]

    def constant(self, kind):
        return {
            "number": lambda: self.pick(NUMBERS[:10] if self.chance(50) else NUMBERS),
            "text": lambda: self.pick(TEXTS),
            "version": lambda: self.pick(VERSIONS),
            "list": lambda: self.several(lambda: self.constant(self.pick(["text", "text", "number"])), 0, 5),
            "other": lambda: self.pick([None, True, False, [], [[1, 20], ["25", 40]], [[1]], [None, True], ["a", 1]]),
        }[kind]()

    def context(self):
        def member(kind):
            if self.chance(4):
                return self.pick([{}, {"bb": 1.5, "a": [None], "c": "x"}, [{"a": 1}]])
            if kind == "version" and self.chance(25):
                return self.pick(NO_VERSIONS)
            return self.constant(self.pick(list(PATHS)) if self.chance(12) else kind)

        def members(**kinds):
            return {name: member(kind) for name, kind in kinds.items() if self.chance(92)}

        context = members(age="number", score="number", email="text", name="text", version="version", beta="other")
        context |= members(groups="list") | {"scores": self.several(lambda: self.constant("number"), 0, 3)}
        context["device"] = members(width="number", name="text", version="version")
        if self.chance(90):
            context["targetingKey"] = f"user-{self.random.getrandbits(30)}" if self.chance(90) else ""
        if self.chance(20):
            context["$flagd"] = {"flagKey": "forged", "forged": 1}
        return context

    def variable(self, kind):
        path = self.pick(ALL_PATHS if self.chance(12) else PATHS[kind])
        return {"var": self.pick([path, path, [path], [path, self.constant(kind)]])}

    def value(self, kind, depth):
        """An operand that probably has this type."""
        if self.chance(3):
            kind = self.pick(list(PATHS))
        if depth <= 0 or kind == "version" or self.chance(25):
            return self.variable(kind) if self.chance(55) else self.constant(kind)
        if self.chance(10):
            return self.choice(lambda: self.value(kind, depth - 1), depth)
        return {"number": self.number, "text": self.text, "list": self.list, "other": self.condition}[kind](depth - 1)

    def anything(self, depth):
        return self.value(self.pick(["number", "number", "text", "text", "list", "other"]), depth)

    def number(self, depth):
        name, least, most = self.pick([("+", 1, 3), ("-", 1, 3), ("*", 1, 3), ("/", 2, 3), ("%", 2, 2), ("min", 1, 3),
                                       ("max", 1, 3)])
        return {name: self.several(lambda: self.variable("text") if self.chance(10) else self.value("number", depth),
                                   least, most)}

    def text(self, depth):
        if self.chance(50):
            return {"cat": self.several(lambda: self.value(self.pick(["text", "text", "number"]), depth))}
        return {"substr": [self.value("text", depth), *self.several(lambda: self.value("number", depth - 1), 1, 2)]}

    def list(self, depth):
        paths = self.several(lambda: self.pick(ALL_PATHS))
        return self.pick([
            lambda: {"merge": self.several(lambda: self.anything(depth))},
            lambda: {"missing": self.pick([paths, paths[0], {"merge": [paths, "absent"]}, self.variable("list")])},
            lambda: {"missing_some": [self.value("number", 0), self.pick([paths, paths, self.variable("list")])]},
            lambda: self.several(lambda: self.anything(depth)),
        ])()

    def condition(self, depth):
        def operands(least, most):
            kind = self.pick(["number", "text", None])
            return self.several(lambda: self.value(kind, depth) if kind else self.anything(depth), least, most)

        comparison = self.pick(["=", "!=", "<", "<=", ">", ">=", "^", "~"])
        return self.pick([
            lambda: {self.pick(["==", "!=", "===", "!==", ">", ">="]): operands(2, 2)},
            lambda: {self.pick(["==", "!=", "===", "!==", ">", ">="]): operands(2, 2)},
            lambda: {self.pick(["<", "<="]): operands(2, 3)},
            lambda: {self.pick(["!", "!!"]): self.pick([operands(1, 1), self.variable(self.pick(list(PATHS)))])},
            lambda: {self.pick(["and", "or"]): self.several(lambda: self.value("other", depth))},
            lambda: {"in": [self.value("text", depth), self.value(self.pick(["text", "list"]), depth)]},
            lambda: {"in": [self.anything(depth), self.pick([self.value("list", depth), [[1, 20], ["25", 40]]])]},
            lambda: {self.pick(["starts_with", "ends_with"]): [self.value("text", depth), self.value("text", 0)]},
            lambda: {"sem_ver": [self.variable("version"), comparison, self.value("version", 0)]},
            lambda: {"sem_ver": [self.variable("version"), comparison, self.value("version", 0)]},
            # The two evaluators read the clock at different times, so no result depends on the exact second.
            lambda: self.pick([{"<": [10**9, {"var": "$flagd.timestamp"}, 10**10]},
                               {"!!": [{"var": self.pick([[self.variable("text")], self.variable("text"), ""])}]}]),
        ])()

    def choice(self, result, depth):
        if self.chance(25):
            return {"or": [{"and": [self.condition(depth - 1), result()]}, result()]}
        branches = self.several(lambda: [self.value("other", depth), result()], 1, 2)
        return {"if": [part for branch in branches for part in branch] + self.several(result, 0, 1)}

    def result(self, depth):
        """A rule that probably returns a variant."""
        if depth <= 0 or self.chance(40):
            return self.pick([*VARIANTS * 3, None, True, False, 7, "unknown", self.variable("text")])
        if self.chance(50):
            return self.choice(lambda: self.result(depth - 1), depth - 1)

        def bucket():
            weight = self.variable("number") if self.chance(15) else self.pick([0, 1, 10, 25, 50, 99, 1000, 2**29])
            return [self.result(depth - 1), weight][:self.pick([1, 2, 2, 2])]

        subject = [self.variable(self.pick(list(PATHS)))] if self.chance(40) else []
        return {"fractional": subject + self.several(bucket, 1, 4)}

    def rule(self):
        depth = self.random.randint(0, 2)
        if self.chance(35):
            # The bucket of a computed value shows whether both evaluators computed exactly the same.
            subject = self.pick([self.number, self.text])(depth)
            return {"fractional": [subject, *([name] for name in VARIANTS)]}
        if self.chance(55):
            return self.condition(depth)
        return {"if": [True, self.result(3)]}

    def flag(self):
        return {"state": "DISABLED" if self.chance(2) else "ENABLED", "defaultVariant": self.pick(VARIANTS),
                "variants": {name: index for index, name in enumerate(VARIANTS)},
                "targeting": {} if self.chance(1) else self.rule()}
