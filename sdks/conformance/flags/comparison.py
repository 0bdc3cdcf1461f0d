"""Compares an SDK with the server on many flags and contexts, and describes the smallest differences."""
import collections
from collections.abc import Sequence
from typing import Any, NamedTuple

from harness.checks import Failure
from harness.driver import Client
from harness.live import Project

from .answers import Context, Question, ask_directly, ask_provider, ask_server, compact, write_flags

EXAMPLES_PER_GROUP = 3
# A busy node cannot validate all flags within the time limit of one request.
FLAGS_PER_WRITE = 40


class Sample(NamedTuple):
    """A flag, with the type that it is asked for. Differences are reported by `group`."""

    group: str
    definition: dict[str, Any]
    type: str = "boolean"


class Comparison:
    """Writes the flags to the project, and keeps the server's answers."""

    def __init__(self, project: Project, samples: Sequence[Sample], contexts: Sequence[Context]) -> None:
        self.project, self.contexts = project, contexts
        self.samples = {f"team/flag.{number}": sample for number, sample in enumerate(samples)}
        flags = [(key, sample.definition) for key, sample in self.samples.items()]
        for first in range(0, len(flags), FLAGS_PER_WRITE):
            write_flags(project, dict(flags[first:first + FLAGS_PER_WRITE]))

        types = {key: sample.type for key, sample in self.samples.items()}
        self.expected = [ask_server(project, types, context) for context in contexts]

    def check(self, app: Client) -> None:
        differences: dict[str, list[str]] = collections.defaultdict(list)
        for context, expected in zip(self.contexts, self.expected, strict=True):
            questions = [Question(key, it.type, relevant(context, it)) for key, it in self.samples.items()]
            results = zip(questions, expected, ask_provider(app, questions), ask_directly(app, questions), strict=True)
            for question, wanted, seen, direct in results:
                if seen != wanted or direct != wanted.value:
                    definition = self.samples[question.key].definition
                    # A failure that comes with a value or a variant differs in what its short form leaves out.
                    shown = repr(seen) if str(seen) == str(wanted) else str(seen)
                    differences[question.key].append(
                        f"{question.key} {compact(definition.get('targeting') or definition):.300}\n"
                        f"          for {compact(question.context):.300}: server {wanted}, provider {shown}, "
                        f"direct call {compact(direct)}")
        if differences:
            raise Failure(self._describe(differences))

    def _describe(self, differences: dict[str, list[str]]) -> str:
        lines = [f"{sum(map(len, differences.values()))} of {len(self.samples) * len(self.contexts)} answers differ. "
                 "Later groups use the operators of earlier ones."]
        for group in dict.fromkeys(sample.group for sample in self.samples.values()):
            examples = [min(texts, key=len) for key, texts in differences.items() if self.samples[key].group == group]
            if examples:
                lines.append(f"      {group} (flags that differ: {len(examples)})")
                lines += [f"        {example}" for example in sorted(examples, key=len)[:EXAMPLES_PER_GROUP]]
        return "\n".join(lines)


def relevant(context: Context, sample: Sample) -> Context:
    """The fields that the rule can read. This keeps commands and examples small."""
    rule = str(sample.definition.get("targeting"))
    return {name: value for name, value in context.items()
            if name in rule or (name in ("targetingKey", "$flagd") and "fractional" in rule)}
