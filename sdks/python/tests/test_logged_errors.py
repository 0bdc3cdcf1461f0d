"""The signal `logs` counts the errors of the application, and the SDK changes nothing about what is logged."""

import json
import logging
import subprocess
import sys
import tempfile
import unittest
from typing import Any
from unittest import mock

from node import Node
from support import PATIENCE_SECONDS, eventually

from guardian_config import Guardian, open_guardian
from guardian_config._reporter import _sum_of_counts

#: It logs with each way to configure `logging`, and then in a forked child.
PROGRAM = """
import logging.config, os, sys
from guardian_config import open_guardian
guardian = open_guardian(servers=sys.argv[1], project="p", token="t", timeout=120, cache_dir=sys.argv[2])
def show():
    print(guardian._source.work.report()["signals"]["logs"]["bad"], flush=True)
logging.getLogger("shop").error("last resort")
logging.basicConfig(format="%(funcName)s: %(message)s")
logging.error("basic")
logging.config.dictConfig({"version": 1, "disable_existing_loggers": False, "root": {"handlers": []}})
logging.getLogger("shop").error("no handler")
if os.fork() == 0:
    logging.getLogger("shop").error("child")
    show()
    os._exit(0)
os.wait()
show()
"""


class LoggedErrors(unittest.TestCase):
    def setUp(self) -> None:
        self.node = self.enterContext(Node())
        self.addCleanup(self.node.shutdown)
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch("guardian_config._live.CLOSE_SECONDS", PATIENCE_SECONDS))
        self.addCleanup(logging.setLogRecordFactory, logging.getLogRecordFactory())
        self.logger = logging.getLogger(self.id())
        self.logger.propagate = False
        self.logger.handlers = [logging.NullHandler(), logging.NullHandler()]

    def open(self) -> Guardian:
        options: Any = {"project": "p", "token": "t", "timeout": PATIENCE_SECONDS, "cache_dir": self.folder}
        return self.enterContext(open_guardian(servers=self.node.url, **options))

    def report(self, guardian: Guardian) -> Any:
        return guardian._source._describe(False)

    def errors(self, guardian: Guardian) -> int:
        return self.report(guardian)["signals"]["logs"]["bad"]

    def test_a_node_gets_the_number_of_errors_and_none_of_their_words(self) -> None:
        self.node.report_after_ms = 250
        guardian = self.open()
        self.logger.warning("a secret")
        self.logger.error("a secret")
        self.logger.getChild("cart").critical("a secret")
        logging.getLogger("guardian_config").error("its own")
        self.logger.handle(logging.makeLogRecord({"name": "elsewhere", "levelno": logging.ERROR}))
        with guardian.job():
            guardian.observe("logs", False)

        def has_reported() -> bool:
            measures = [report["measures"] for report in list(self.node.fleet.values())]
            return any(each["uptime_ms"] > 1000 and each.get("work", {}).get("finished") for each in measures)

        eventually(has_reported, True)
        [report] = self.node.fleet.values()
        self.assertEqual(report["signals"]["logs"], {"total": 3 + report["measures"]["uptime_ms"] // 1000, "bad": 2})
        self.assertNotIn("secret", json.dumps(report))

    def test_logging_works_as_before_and_a_forked_child_starts_from_zero(self) -> None:
        command = [sys.executable, "-W", "ignore", "-c", PROGRAM, self.node.url, self.folder]
        done = subprocess.run(command, capture_output=True, text=True, timeout=2 * PATIENCE_SECONDS)
        self.assertEqual(done.stderr.splitlines()[:4], ["last resort", "<module>: basic", "no handler", "child"])
        self.assertEqual(done.stdout.split(), ["1", "3"])

    def test_each_client_counts_until_it_is_closed(self) -> None:
        factory = logging.getLogRecordFactory()
        first = self.open()
        self.logger.error("one")
        second = self.open()
        self.logger.error("two")
        first.close()
        self.logger.error("three")
        self.assertEqual([self.errors(first), self.errors(second)], [2, 2])
        second.close()
        self.assertIs(logging.getLogRecordFactory(), factory)

    def test_a_record_counts_once_with_any_factory_of_the_application(self) -> None:
        guardian = self.open()
        previous = logging.getLogRecordFactory()

        class Derived(previous):
            pass

        def chained(*arguments: Any, **options: Any) -> logging.LogRecord:
            return previous(*arguments, **options)

        for count, factory in enumerate((chained, Derived, previous)):
            logging.setLogRecordFactory(factory)
            self.assertEqual(self.errors(guardian), count)
            with self.assertLogs(self.logger) as logs:
                self.logger.error("one")
            self.assertEqual(isinstance(logs.records[0], Derived), factory is Derived)
        self.assertEqual(self.errors(guardian), 3)

        logging.setLogRecordFactory(chained)
        guardian.close()
        self.assertIs(getattr(factory := logging.getLogRecordFactory(), "inner", factory), chained)

    def test_the_signal_gives_way_to_eight_others(self) -> None:
        guardian = self.open()
        for name in ("logs", "job", "flags", *"abcdefg"):
            guardian.observe(name, True)
        self.assertIn("logs", self.report(guardian)["signals"])
        guardian.observe("h", True)
        self.assertEqual(set(self.report(guardian)["signals"]), {"job", "flags", *"abcdefgh"})

    def test_an_error_is_news_for_the_last_report_but_time_is_not(self) -> None:
        guardian = self.open()
        before = _sum_of_counts(self.report(guardian))
        guardian._source.work.began -= 60
        self.assertEqual(_sum_of_counts(self.report(guardian)), before)
        self.logger.error("one")
        self.assertGreater(_sum_of_counts(self.report(guardian)), before)
