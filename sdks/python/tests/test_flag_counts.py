"""What evaluations count under threads, and after a change of day."""

import sys
import threading
import time
import unittest

from guardian_config import FakeGuardian
from guardian_config._used_keys import DAY_SECONDS

THREADS = 8
CALLS = 5000


class FlagCounts(unittest.TestCase):
    def setUp(self) -> None:
        self.guardian = FakeGuardian({"a": True, "b": True})
        self.flags = self.guardian.flags()
        self.signals = self.guardian._source.signals
        self.used = self.guardian._engine.used_keys

    def report(self) -> list[str]:
        due = self.used.due()
        self.used.mark_named(due)
        return due.first_keys

    def test_threads_count_exactly_while_the_flag_changes_and_the_counts_are_read(self) -> None:
        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        sys.setswitchinterval(1e-5)

        def evaluate() -> None:
            for _ in range(CALLS):
                self.flags.is_on("a")
                self.flags.is_on("typo")

        threads = [threading.Thread(target=evaluate) for _ in range(THREADS)]
        with self.assertLogs("guardian_config", "WARNING") as logs:
            for thread in threads:
                thread.start()
            while any(thread.is_alive() for thread in threads):
                self.guardian.set("a", False)
                self.signals.counts()
                self.guardian.set("a", True)
        self.assertEqual(self.signals.counts(), {"flags": {"total": 2 * THREADS * CALLS, "bad": THREADS * CALLS}})
        self.assertEqual(len(logs.output), 1)

    def test_the_application_can_add_to_the_signal(self) -> None:
        self.assertEqual(self.signals.counts(), {})
        self.flags.is_on("a")
        self.guardian.observe("flags", False)
        self.assertEqual(self.signals.counts(), {"flags": {"total": 2, "bad": 1}})

    def test_a_flag_is_named_on_each_day_on_which_it_is_evaluated(self) -> None:
        now = time.time()
        self.used._clock = lambda: now
        self.flags.is_on("a")
        self.flags.is_on("b")
        self.assertEqual(self.report(), ["a", "b"])
        self.flags.is_on("a")
        self.assertEqual(self.report(), [])
        now += DAY_SECONDS
        self.flags.is_on("b")
        self.assertEqual(self.report(), ["b"])
