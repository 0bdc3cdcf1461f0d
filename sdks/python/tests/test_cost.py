"""What a change parses beside other configs, and the layout of the cache that makes this possible."""

import json
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from guardian_config import FakeGuardian
from guardian_config._cache import Cache
from guardian_config._mask import SecretMask
from guardian_config._state import Document, State
from guardian_config.flags import GuardianProvider

LARGE = Document(json.dumps({f"row{number}": {"name": "ordinary-words"} for number in range(1000)}))
SECRET = Document('{"password": "ordinary-hunter2"}', ("/password",))
SETTINGS = mock.Mock(servers=["http://node"], project="p", environment="e", labels={}, keys=[], prefixes=[])


class Cost(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def cache(self):
        return Cache(SETTINGS, self.folder, secrets=False)

    def assert_parses_little(self, function):
        with mock.patch("json.loads", wraps=json.loads) as loads:
            function()
        self.assertLess(sum(len(call.args[0]) for call in loads.call_args_list), len(LARGE.text) / 10)

    def test_a_write_parses_no_other_config_even_after_another_process(self):
        cache, other = self.cache(), self.cache()
        configs = {"bound": LARGE, "unbound": LARGE, "theirs": Document("1"), "k": Document("1")}
        cache.save(State(1, configs), {"bound": LARGE})
        other.save(State(1, configs), {"theirs": Document("1")})
        changed = State(2, configs | {"k": Document("2")})
        self.assert_parses_little(lambda: cache.save(changed, {"bound": LARGE}))
        self.assertEqual(self.cache().load("").stable, changed.stable)
        self.assertEqual(self.cache().bound_versions(), {"bound": LARGE, "theirs": Document("1")})

    def test_the_cache_has_the_json_of_the_last_release_and_reads_its_layout(self):
        tricky = Document(json.dumps({"a": 'é\n, "content": ', "content": None}), is_flag=True)
        configs = {"db": SECRET, "content": tricky}
        self.cache().save(State(7, configs), configs)
        self.assertEqual(self.cache().bound_versions(), {"content": tricky})

        [file] = self.folder.iterdir()
        content = json.loads(file.read_text())
        entries = {"db": None, "content": {"content": json.loads(tricky.text), "secrets": [], "is_flag": True}}
        self.assertEqual(content, {"owner": content["owner"], "revision": 7, "configs": entries, "bound": entries})
        file.write_text(json.dumps(content))
        self.assertEqual(self.cache().bound_versions(), {"content": tricky})

    def test_a_bound_config_that_the_cache_withholds_gets_one_warning(self):
        cache, configs = self.cache(), {"db": SECRET, "unbound": SECRET, "k": Document("1")}
        with self.assertLogs("guardian_config") as logs:
            for revision in (1, 2):
                cache.save(State(revision, configs), {"db": SECRET, "k": Document("1")})
        [line] = logs.output
        self.assertRegex(line, "db: .*cannot start during an outage.*cache_secrets")

    def test_a_damaged_version_is_not_copied(self):
        configs = {"k": Document("[1]")}
        self.cache().save(State(1, configs), configs)
        [file] = self.folder.iterdir()
        file.write_text(file.read_text().replace("[1]", "[1"))
        self.cache().save(State(2, configs), {})
        self.assertEqual(self.cache().load("").stable, configs)

    def test_the_mask_parses_no_other_config_and_keeps_no_large_old_version(self):
        mask = SecretMask()
        mask.learn(State(1, {"large": LARGE, "db": SECRET}))
        changed = Document(LARGE.text.replace("row", "line"))

        def change():
            mask.learn(State(2, {"large": changed, "db": SECRET}))
            self.assertEqual(mask.reason("Ordinary, hunter2, ordinary-hunter2"), "Ordinary, ***, ***")

        self.assert_parses_little(change)
        self.assertEqual(mask._ordinary["large"], [changed.text])

    def test_the_provider_prepares_only_the_flag_that_has_changed(self):
        guardian = FakeGuardian({"large": json.loads(LARGE.text), "k": 1})
        provider = GuardianProvider(guardian)
        provider.initialize(None)
        provider.resolve_object_details("large", {})

        def change():
            guardian.set("k", 2)
            self.assertEqual(provider.resolve_integer_details("k", 0).value, 2)
            self.assertIn("row1", provider.resolve_object_details("large", {}).value)

        self.assert_parses_little(change)
