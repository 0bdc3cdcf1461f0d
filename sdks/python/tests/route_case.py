"""The base of the tests that ask a fake which routes and variants it has counted."""

import time
import unittest

from guardian_config import FakeGuardian
from guardian_config.flags import GuardianProvider

FLAG = {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "off"}


class FakeCase(unittest.TestCase):
    def setUp(self):
        self.guardian = FakeGuardian({"new": FLAG, "old": FLAG})
        self.guardian.set("new", FLAG | {"defaultVariant": "on"})
        self.provider = GuardianProvider(self.guardian)
        self.work = self.guardian._source.work

    def evaluate(self):
        """Evaluate two flags, of which only `new` is watched."""
        return str([self.provider.resolve_boolean_details(key, False).value for key in ("new", "old")])

    def counted(self):
        """Return a letter for each result of each entry: Success, Redirect, Client error or Failure."""
        return {
            " ".join(key): "".join(letter * count for letter, count in zip("SRCF", counts, strict=True))
            for key, tally in list(self.work.routes._entries())
            if (counts := tally.past(time.monotonic()).counts)
        }
