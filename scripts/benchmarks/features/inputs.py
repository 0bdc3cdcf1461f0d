"""The sizes of the sweep, and its documents. They depend on nothing but the size and the seed."""
import random
import string
from dataclasses import dataclass
from typing import Any

type Document = dict[str, Any]

BASE = "default"
ENVIRONMENTS = ["dev", "staging", "prod"]
# Only one config in a hundred has this text.
NEEDLE = "needle.internal"
SEGMENT_USERS = 100
COUNTRIES = ["DE", "FR", "US", "JP", "BR", "IN"]
PLANS = ["free", "pro", "team"]
SCHEMA: Document = {
    "type": "object",
    "required": ["host", "replicas"],
    "properties": {
        "host": {"type": "string", "pattern": "^[a-z0-9.-]+$"},
        "replicas": {"type": "integer", "minimum": 0},
        "pool": {"type": "object", "additionalProperties": {"type": "integer"}},
        "routes": {"type": "array", "items": {"type": "object", "required": ["path", "target"]}},
    },
}


@dataclass(frozen=True)
class Size:
    name: str
    configs: int
    flags: int = 0
    segments: int = 0
    # The users of the largest segment, and the flags that use it.
    audience: int = 0
    audience_flags: int = 0
    document_bytes: int = 0
    text_lines: int = 0
    versions: int = 0
    # The flags of the project that has nothing else.
    bulk_flags: int = 0


SMALL = Size("small", 200, flags=30, segments=2, audience=100, audience_flags=3, document_bytes=25_000,
             text_lines=500, versions=100, bulk_flags=5)
LARGE = Size("large", 3000, flags=450, segments=30, audience=5000, audience_flags=50, document_bytes=500_000,
             text_lines=10_000, versions=2000, bulk_flags=350)
# The configs of each project. With the layers of three environments, a project stores 4,000 documents.
HUGE = Size("huge", 3076)
HUGE_PROJECTS = 25
SIZES = {size.name: size for size in (SMALL, LARGE, HUGE)}


def word(draw: random.Random, length: int = 8) -> str:
    return "".join(draw.choices(string.ascii_lowercase, k=length))


def route(draw: random.Random) -> Document:
    """About 100 bytes."""
    return {"path": f"/{word(draw)}/{word(draw)}", "target": f"{word(draw)}.example.org",
            "weight": draw.randrange(100), "timeout_ms": draw.randrange(100, 9999), "retry": draw.random() < 0.5}


class Inputs:
    def __init__(self, size: Size, seed: int) -> None:
        self.size, self.seed = size, seed
        self.keys = [f"service.{number:04}" for number in range(size.configs)]
        # Each environment has its own layers of these keys.
        self.tenth = self.keys[::10]
        self.needles = self.keys[7::100]
        self.flag_keys = [f"flag.{number:03}" for number in range(size.flags)]
        # The last of them is the largest segment.
        self.segment_keys = [f"segment.{number:02}" for number in range(size.segments)]

    def draw(self, *purpose: object) -> random.Random:
        """A generator for one purpose, so that a document does not depend on which others were drawn."""
        return random.Random(repr((self.seed, *purpose)))

    def config(self, key: str, version: int) -> Document:
        """About 1 KB. The versions of a key differ in one value."""
        draw = self.draw(key)
        return {"host": NEEDLE if key in self.needles else f"{word(draw)}.example.org", "replicas": version,
                "owner": word(draw), "pool": {name: draw.randrange(1000) for name in ("min", "max", "idle_ms")},
                "routes": [route(draw) for _ in range(8)]}

    def layer(self, key: str, environment: str, version: int) -> Document:
        return {"replicas": 100 + version, "owner": word(self.draw(key, environment))}

    def document(self, version: int) -> Document:
        """The largest document. Its versions differ in one value."""
        draw = self.draw("document")
        return {"version": version, "routes": [route(draw) for _ in range(self.size.document_bytes // 105)]}

    def text(self, changed_lines: int) -> str:
        """A text in which so many random lines differ from those of `text(0)`."""
        draw = self.draw("text")
        lines = [f"set {word(draw)} {word(draw, 16)};\n" for _ in range(self.size.text_lines)]
        for number in draw.sample(range(len(lines)), changed_lines):
            lines[number] = f"set {word(draw)} changed;\n"
        return "".join(lines)

    def users(self, segment: str) -> list[str]:
        count = self.size.audience if segment == self.segment_keys[-1] else SEGMENT_USERS
        return [f"user-{number}" for number in self.draw(segment).sample(range(100_000, 1_000_000), count)]

    def flag(self, number: int, segment: str | None = None) -> Document:
        """Without a segment, the flags are in turn a split, a constant, two kinds of condition, and a list of users."""
        draw = self.draw("flag", number)
        share = draw.randrange(20, 80)
        split = {"fractional": [["on", share], ["off", 100 - share]]}
        is_staff = {"ends_with": [{"var": "email"}, "@example.com"]}
        is_market = {"and": [{"in": [{"var": "country"}, draw.sample(COUNTRIES, 2)]},
                             {"==": [{"var": "plan"}, draw.choice(PLANS)]}]}
        is_listed = {"in": [{"var": "targetingKey"}, [f"user-{draw.randrange(10**6)}" for _ in range(10)]]}
        rules = [split, None, {"if": [is_staff, "on", split]}, {"if": [is_market, "on", "off"]},
                 {"if": [is_listed, "on", "off"]}]
        rule = {"if": [{"if": [f"segment:{segment}", False, False]}, "on", "off"]} if segment else rules[number % 5]
        flag = {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "off"}
        return flag | ({"targeting": rule} if rule else {})

    def contexts(self, count: int) -> list[Document]:
        """Every other user is in the largest segment, beginning with the first."""
        draw = self.draw("contexts")
        members = self.users(self.segment_keys[-1])
        return [{"targetingKey": f"visitor-{draw.randrange(10**9)}" if number % 2 else draw.choice(members),
                 "email": f"{word(draw)}@example.{draw.choice(['com', 'org', 'net'])}",
                 "country": draw.choice(COUNTRIES), "plan": draw.choice(PLANS)} for number in range(count)]
