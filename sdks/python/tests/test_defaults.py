"""What the conformance suite cannot ask of defaults: None, values for the start, and the cache's unreadable keys."""

import tempfile
import unittest

from guardian_config import ConfigError, FakeGuardian
from guardian_config._cache import Cache
from guardian_config._settings import Settings
from guardian_config._state import State


class Defaults(unittest.TestCase):
    def test_a_refused_creation_returns_the_callbacks_to_the_default(self):
        guardian = FakeGuardian()
        binding = guardian.bind("k", int, default=None)
        seen = []
        binding.on_change(seen.append)
        binding.on_change(lambda value: self.assertNotEqual(value, 0))
        self.assertRaises(ConfigError, guardian.set, "k", 0)
        self.assertIsNone(binding.get())
        guardian.set("k", 1)
        self.assertEqual(seen, [0, None, 1])

    def test_the_creation_of_a_value_for_the_start_is_validated_and_needs_a_restart(self):
        guardian = FakeGuardian()
        self.assertEqual(guardian.at_start("k", int, default=7), 7)
        self.assertEqual(guardian._engine.report()["needs_restart"], [])
        self.assertRaises(ConfigError, guardian.set, "k", "many")
        guardian.set("k", 1)
        self.assertEqual(guardian._engine.report()["needs_restart"], ["k"])

    def test_an_unreadable_secret_is_not_missing_in_the_cache(self):
        guardian = FakeGuardian()
        with tempfile.TemporaryDirectory() as folder:
            cache = Cache(Settings(["http://127.0.0.1"], "p", "e", {}, [], [], [], 1, None), folder, secrets=False)
            cache.save(State(1), {})
            cache.save(State(2, errors={"k": "forbidden"}), {})
            guardian._engine.take(cache.load("no node"))
        self.assertRaisesRegex(ConfigError, "secret", guardian.bind, "k", int, default=7)
