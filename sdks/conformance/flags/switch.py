"""A flag before and after it is killed, and the variant that a provider gives."""
from harness.driver import Client
from harness.states import Flag

from .answers import Question, ask_provider, flag

ON = Flag(flag(defaultVariant="on"))
OFF = Flag(flag(metadata={"why": "carts are lost"}))


def variant(app: Client, key: str, kind: str = "boolean") -> str:
    answer = ask_provider(app, [Question(key, kind, {})])[0]
    return answer.error or answer.variant
