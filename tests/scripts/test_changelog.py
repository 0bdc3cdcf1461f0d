"""What excuses a break of the last release, and which name the changelog must have for it."""

import unittest

import breaking_changes
import interface_breaks
import public_names
from changelog import Break, complaint, excused_names

CHANGELOG = """\
# Changelog

## 0.6.0

- `introduction` is gone. **Upgrade:** Do without.

### Breaking changes

- `label` and `guardian get
  --plain` are gone, so that each thing has one name.
  **Upgrade:** Use `display_name`.
- `no_step` is gone.
- `empty_step` is gone. **Upgrade:**
- `paragraphs` is gone.

  **Upgrade:** Do without.
- `before_text` is gone.

Text after the list. **Upgrade:** Do without.

### Fixed

- `fixed` is gone. **Upgrade:** Do without.

## 0.5.0 - 2027-01-04

### Breaking changes

- `released` is gone. **Upgrade:** Do without.
"""


class ChangelogTest(unittest.TestCase):
    def test_only_names_before_an_upgrade_step_among_the_breaking_changes_are_excused(self):
        self.assertEqual(excused_names(CHANGELOG, "0.6.0"), {"label", "guardian get --plain", "paragraphs"})

    def test_each_version_has_its_own_items(self):
        self.assertEqual(excused_names(CHANGELOG, "0.5.0"), {"released"})
        self.assertEqual(excused_names(CHANGELOG, "0.7.0"), set())
        without_subsection = CHANGELOG.replace("### Breaking changes", "### Changed", 1)
        self.assertEqual(excused_names(without_subsection, "0.6.0"), set())

    def test_the_complaint_has_the_name_that_ends_it(self):
        breaks = [Break("label", "of a group"), Break("guardian get", "the command is gone")]
        name, detail, advice = complaint(breaks, CHANGELOG, "0.6.0")
        self.assertEqual((name.strip(), detail.strip()), ("`guardian get`", "the command is gone"))
        self.assertRegex(advice, r"`## 0.6.0`, `### Breaking changes` of CHANGELOG.md.*\*\*Upgrade:\*\*")

        announced = CHANGELOG.replace("- `no_step` is gone.", f"- {name.strip()} is gone. **Upgrade:** Use `show`.")
        self.assertEqual(complaint(breaks, announced, "0.6.0"), [])


class NamesTest(unittest.TestCase):
    def test_the_http_api(self):
        for text, expected in {
            "api path removed with deprecation": "GET /api/v1/groups",
            "deleted the `query` request parameter `keep_present`": "keep_present",
            "removed the required property `items/items/label` from the response with the `200` status": "label",
            "added the pattern `^a` to the request property `keys/items`": "keys",
            "the `count` request property type changed from `string` to `integer`": "count",
            "removed the schema `GroupPerson`": "GroupPerson",
        }.items():
            change = {"id": "a-check", "operation": "GET", "path": "/api/v1/groups", "text": text}
            self.assertEqual(breaking_changes.named(change).name, expected)

    def test_a_changed_pattern_is_no_break_only_if_it_keeps_every_word(self):
        for new, expected in {"^(a|b|c)$": True, "^(a|c)$": False, "^(a|b).+$": False}.items():
            change = {"id": "request-parameter-pattern-changed", "text": f"changed from `^(a|b)$` to `{new}`"}
            self.assertEqual(breaking_changes.accepts_more_words(change), expected)

    def test_commands_flags_settings_and_metrics(self):
        released = public_names.parse("command guardian get: --env --plain\ncommand guardian set: --env\n"
                                      "command guardian old: --env\nsetting a.b\nmetric up: gauge node=")
        present = public_names.parse("command guardian get: --new\ncommand guardian set: --env\nmetric up: gauge")
        names = {one.name for one in public_names.breaks(released, present)}
        self.assertEqual(names, {"guardian get --env", "--plain", "guardian old", "a.b", "up"})

    def check(self, language, findings, expected, prefix=""):
        breaks = interface_breaks.named(language, [prefix + line for line in findings])
        self.assertEqual({one.name for one in breaks}, expected)

    def test_listings_of_interfaces(self):
        prefix = "removed or changed: "
        self.check("rust", [
            "async fn guardian_client::Client::watch(&Self) -> guardian_client::Watch",
            "fn guardian_client::Live<T>::get(&Self) -> T",
            "impl core::UnwindSafe for guardian_client::Credential",
            "struct guardian_api::group::Person", "guardian_api::group::Person::id: alloc::String",
            "constant guardian_api::headers::CLIENT: &str",
        ], {"Client::watch", "Live::get", "Credential", "Person", "CLIENT"}, prefix)
        self.check("node", ['"." exports Old', "Old.size: number", "new Client(number): Client", "Binding<T>.get(): T"],
                   {"Old", "Client", "Binding.get"}, prefix)
        self.check("provider", [
            "resource guardian_role: has the state version 0", "resource guardian_role: name may be set",
            "data guardian_config: key may be read", "The provider: `server` changes in place",
        ], {"guardian_role", "guardian_config.key", "provider.server"}, prefix)

    def test_findings_of_tools(self):
        self.check("go", ["- (*Client).Watch: removed", "- ./guardiantest.New: removed"], {"Client.Watch", "New"})
        self.check("python", ["guardian_config._client.Client.watch: Public object was removed"], {"Client.watch"})
        self.check("java", [
            "Comparing source compatibility of new.jar against old.jar",
            "***! MODIFIED CLASS: PUBLIC FINAL guardian.config.Guardian$Builder  (not serializable)",
            "\t===  CLASS FILE FORMAT VERSION: 61.0 <- 61.0",
            "\t---! REMOVED METHOD: PUBLIC(-) guardian.config.Guardian$Builder token(java.lang.String)",
            "\t---! REMOVED CONSTRUCTOR: PUBLIC(-) Guardian$Builder(int)",
            "**** MODIFIED INTERFACE: PUBLIC ABSTRACT guardian.config.Listener  (not serializable)",
            "\t+++* NEW METHOD: PUBLIC(+) ABSTRACT(+) void closed()",
            "***  MODIFIED CLASS: PUBLIC guardian.config.Grown  (not serializable)",
            "\t+++  NEW METHOD: PUBLIC(+) void more()",
            "---! REMOVED CLASS: PUBLIC(-) guardian.config.Old  (class removed)",
            "\t---! REMOVED FIELD: PUBLIC(-) int size",
        ], {"Guardian.Builder.token", "Guardian.Builder", "Listener.closed", "Old"})

    def test_a_finding_without_a_name_fails(self):
        with self.assertRaises(SystemExit):
            interface_breaks.named("go", ["something new"])
