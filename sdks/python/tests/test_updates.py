"""Updates go on after faults and lifespans, or else the status and the log say why not."""

import asyncio
import contextlib
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from node import Node
from support import PATIENCE_SECONDS, eventually

from guardian_config import ASGIMiddleware, open_guardian
from guardian_config._route_call import route_number


async def no_lifespan(scope, receive, send):
    pass


class Updates(unittest.TestCase):
    def start(self, **options):
        self.node = Node()
        self.addCleanup(self.node.server_close)
        self.addCleanup(self.node.shutdown)
        self.node.report_after_ms = 250
        self.node.publish(1)
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.patch("guardian_config._faults.RESTART_SECONDS", 0.01)
        self.patch("guardian_config._live.CLOSE_SECONDS", PATIENCE_SECONDS)
        self.patch("guardian_config._source.SILENCE_SECONDS", PATIENCE_SECONDS)

        self.folder = Path(folder.name)
        self.open(**options)

    def open(self, **options):
        self.guardian = open_guardian(
            servers=self.node.url, project="p", token="t", timeout=PATIENCE_SECONDS, cache_dir=self.folder, **options
        )
        self.addCleanup(self.guardian.close)
        self.value = self.guardian.bind("k", int)

    def patch(self, name, value):
        patcher = mock.patch(name, value)
        patcher.start()
        self.addCleanup(patcher.stop)

    def error(self):
        return self.guardian.status().connection_error

    def check_change(self, value):
        self.node.publish(value)
        eventually(self.value.get, value)

    def asgi(self, kind):
        middleware = ASGIMiddleware(no_lifespan, self.guardian)
        asyncio.run(middleware({"type": kind}, mock.AsyncMock(), mock.AsyncMock()))

    def jobs(self, count):
        for _ in range(count):
            with self.guardian.job():
                pass

    def reported_successes(self):
        """Return what each process in the fleet says of the route `job`."""
        routes = [report.get("routes", {}) for report in list(self.node.fleet.values())]
        return [route["items"][0]["past"]["successes"] if "items" in route else route for route in routes]

    def test_each_thread_names_its_fault_and_goes_on(self):
        self.start(health=lambda: True)
        for value, (thread, function, error) in enumerate(
            (
                ("stream", "_stream.parse_event", MemoryError),
                ("changes", "_engine.Engine._try", asyncio.CancelledError),
                ("reports", "_work.WorkCounters.report", MemoryError),
                ("health", "_ledger.Ledger.check_passed", MemoryError),
            ),
            2,
        ):
            words = f"guardian {thread} has failed, and will try again: {error.__name__}"
            with self.assertLogs("guardian_config", "ERROR") as logs:
                with mock.patch(f"guardian_config.{function}", side_effect=error):
                    self.node.publish(value)
                    eventually(self.error, words)
                eventually(lambda: (self.value.get(), self.error()), (value, None))
            self.assertEqual([record.getMessage() for record in logs.records], [words])

    def test_a_fault_of_a_refresh_does_not_reach_the_reader(self):
        self.start(max_age=0.001)
        with mock.patch("guardian_config._stream.parse_event", side_effect=MemoryError):
            eventually(lambda: (self.value.get(), "MemoryError" in str(self.error())), (1, True))
        self.check_change(2)
        self.assertIsNone(self.error())

    def test_a_cache_that_lacks_memory_stops_no_change(self):
        self.start(max_age=0.001)
        with self.assertLogs("guardian_config", "WARNING") as logs:
            with mock.patch("os.fsync", side_effect=MemoryError):
                self.check_change(2)
                self.check_change(3)
            self.assertRegex(self.guardian.status().cache_error, "cannot write the cache /.*json: MemoryError")
            self.check_change(4)
        self.assertEqual((len(logs.records), self.guardian.status().cache_error), (1, None))

    def test_a_failed_write_of_the_cache_is_repeated_without_a_change_and_at_the_end(self):
        def fail_to_write(value):
            with mock.patch("os.fsync", side_effect=OSError):
                self.check_change(value)
                eventually(lambda: bool(self.guardian.status().cache_error), True)

        def cached():
            return self.guardian._source._cache.bound_versions()["k"].text

        self.start()
        with mock.patch("guardian_config._live.CACHE_RETRY_SECONDS", 0.01):
            fail_to_write(2)
            eventually(lambda: (cached(), self.guardian.status().cache_error), ("2", None))
        fail_to_write(3)
        self.guardian.close()
        self.assertEqual(cached(), "3")

    def test_a_silent_node_is_asked_after_growing_pauses(self):
        clock = mock.Mock(return_value=0)
        self.patch("guardian_config._source.time.time", clock)
        self.start(max_age=1)

        def waits_after(seconds):
            clock.return_value += seconds
            with mock.patch.object(stream, "states", wraps=stream.states) as states:
                self.value.get()
            return states.called

        stream = self.guardian._source._stream
        for pauses in ((30, 60, 120, 120), (30,)):
            self.node.is_silent = True
            self.assertTrue(stream.state.event_id)
            with mock.patch("guardian_config._source.SILENCE_SECONDS", 0):
                self.assertTrue(waits_after(1))
                self.assertEqual(stream.state.event_id, "", "a node that is behind the id would be silent again")
                for pause in pauses:
                    self.assertEqual((waits_after(pause - 1), waits_after(1)), (False, True))
            self.assertIn("timed out", self.error())
            self.node.is_silent = False
            self.assertEqual((waits_after(120), self.error()), (True, None))

    def test_the_client_goes_on_if_a_request_or_a_lifespan_follows(self):
        self.start()
        for value, kind in enumerate(("http", "lifespan"), 2):
            eventually(lambda: len(self.node.fleet), 1)
            self.asgi("lifespan")
            self.assertIn("closed", self.error())
            eventually(lambda: self.node.fleet, {})
            self.asgi(kind)
            self.check_change(value)

        for _ in range(3):
            self.asgi("lifespan")
        self.check_change(4)
        eventually(lambda: (len(self.node.fleet), len(self.node.reports), self.error()), (1, 3, None))

    def test_a_client_that_the_application_has_closed_stays_closed_and_says_so(self):
        self.start()
        with self.assertLogs("guardian_config", "INFO") as logs:
            self.guardian.close()
            for kind in ("lifespan", "lifespan", "http", "http"):
                self.asgi(kind)
            self.guardian.close()
        self.assertEqual([record.levelname for record in logs.records], ["INFO", "WARNING"])
        self.assertEqual(self.error(), "the client is closed")

    def test_the_routes_outlast_the_pause_of_a_lifespan(self):
        self.start(service=f"s{os.getpid()}")
        self.node.asked_routes = str(route_number("job"))
        self.jobs(3)
        self.asgi("lifespan")
        [file] = self.folder.glob("*.routes")
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        self.asgi("lifespan")
        self.jobs(1)
        eventually(self.reported_successes, [4])
        self.assertFalse(file.exists())

    def test_the_next_process_ignores_a_damaged_or_old_file_of_routes(self):
        def damage(file):
            file.write_text(file.read_text().replace('"newer":[', '"newer":[1'))

        self.start(service=f"s{os.getpid()}")
        self.node.asked_routes = str(route_number("job"))
        self.jobs(1)
        for change, expected in ((Path.touch, 2), (damage, 1), (lambda file: os.utime(file, (0, 0)), 1)):
            (self.folder / "other.routes").touch()
            os.utime(self.folder / "other.routes", (0, 0))
            self.guardian.close()
            [file] = self.folder.glob("*.routes")
            change(file)
            self.open(service=f"s{os.getpid()}")
            self.jobs(1)
            eventually(self.reported_successes, [expected])

    def test_the_next_process_ignores_the_routes_of_an_earlier_release(self) -> None:
        self.start(service=f"s{os.getpid()}")
        self.node.asked_routes = str(route_number("job"))
        self.jobs(1)
        with mock.patch("guardian_config._route_file.FORMAT", "python/2"):
            with mock.patch("guardian_config._routes.RouteTable.dump", return_value={}):
                self.guardian.close()
        self.open(service=f"s{os.getpid()}")
        self.jobs(2)
        eventually(self.reported_successes, [2])

    def test_a_refusal_ends_the_request_for_all_routes(self) -> None:
        self.start()
        self.node.refuses_counts = True
        self.jobs(1)
        eventually(lambda: self.node.refusals > 0, True)
        self.jobs(1)
        eventually(lambda: [each["measures"].get("work", {}).get("finished") for each in self.node.fleet.values()], [2])

    def test_an_instance_that_is_broken_and_cut_off_rejects_its_candidate(self):
        self.patch("guardian_config._recovery.WINDOW_SECONDS", 0.2)
        self.patch("guardian_config._work.STUCK_SECONDS", 0)
        self.patch("guardian_config._live.SAMPLE_SECONDS", 0.01)
        self.start()
        self.jobs(5)
        self.node.candidate = 2
        self.node.publish(1)
        eventually(self.value.get, 2)

        self.node.shutdown()
        self.node.server_close()
        with contextlib.ExitStack() as stuck:
            for _ in range(5):
                stuck.enter_context(self.guardian.job())
            eventually(self.value.get, 1)
        self.assertIn("reached no node", self.guardian.status().rejected_changes[1])
