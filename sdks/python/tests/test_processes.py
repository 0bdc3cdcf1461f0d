"""Forks and leaks. Each test runs a program against a small stand-in for a node."""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path
from unittest import mock

from node import Node
from support import PATIENCE_SECONDS, eventually

from guardian_config._slot import Slot

PRELUDE = """
import multiprocessing, os, sys, threading
os.environ["GUARDIAN_TEST_PATIENCE"] = "1000"
from support import eventually
from guardian_config import *
from guardian_config import _live, _process
def start(**options):
    guardian = open_guardian(servers=sys.argv[1], project="p", token="t", service=f"s{os.getpid()}", timeout=120,
                             cache_dir=sys.argv[2], **options)
    return guardian, guardian.bind("k", int)
"""


class Processes(unittest.TestCase):
    @contextlib.contextmanager
    def running(self, program, crash=None):
        """Run a program. After its input has ended, it must succeed and leave no instance, or report this crash."""
        with Node() as node, tempfile.TemporaryDirectory() as cache:
            self.streams = node.streams
            self.fleet = node.fleet
            command = [sys.executable, "-c", PRELUDE + textwrap.dedent(program), node.url, cache]
            process = subprocess.Popen(
                command, cwd=Path(__file__).parent, stdin=subprocess.PIPE, bufsize=0, start_new_session=True
            )
            try:
                yield lambda: process.stdin.write(b"\n")
                process.stdin.close()
                self.assertEqual(process.wait(PATIENCE_SECONDS), 1 if crash else 0)
                self.assertEqual([report.get("crash") for report in self.fleet.values()], [crash] if crash else [])
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)
                node.shutdown()

    def reported(self, field):
        return [report[field] for report in list(self.fleet.values())]

    def test_close_leaves_no_thread_descriptor_or_client(self):
        with self.running("""
            before = os.listdir("/dev/fd")
            guardian, _ = start(health=lambda: True)
            sys.stdin.read()
            guardian.close()
            eventually(lambda: (threading.active_count(), os.listdir("/dev/fd"), _process.clients), (1, before, set()))
        """):
            eventually(lambda: self.reported("health"), [{"state": "ok"}])

    def test_errors_name_the_project_and_the_environment(self):
        with self.running("""
            from unittest import TestCase
            raises = TestCase().assertRaisesRegex
            raises(StartError, "cannot read environment forbidden of project p: ", start, environment="forbidden")
            guardian, _ = start(max_age=600)
            raises(ConfigError, "missing in environment default of project p", guardian.bind, "typo", int)
        """):
            pass

    def test_an_exception_that_closes_the_client_is_a_crash_only_if_nobody_catches_it(self):
        for caught, crash in (("KeyError", "no pool"), ("ValueError", None)):
            program = f"""
                _live.UNWIND_SECONDS = 600
                sys.excepthook = lambda *_: None
                try:
                    with start()[0]:
                        sys.stdin.read()
                        raise ValueError("no pool")
                except {caught}:
                    pass
            """
            with self.running(program, crash):
                eventually(lambda: len(self.fleet), 1)

    def test_the_stream_survives_any_exception(self):
        with self.running("""
            guardian, k = start()
            credential = guardian._source._credential
            credential.reload = lambda: 1 / 0
            guardian._source._stream.channel.interrupt()
            eventually(lambda: "ZeroDivisionError" in str(guardian.status().connection_error), True)
            before = k.get()
            del credential.reload
            eventually(lambda: k.get() > before, True)
        """):
            pass

    def test_a_callback_can_close(self):
        with self.running("""
            guardian, k = start()
            k.on_change(lambda _: guardian.close())
            guardian._source._stream.channel.interrupt()
            eventually(lambda: (k.get() > 1, threading.active_count()), (True, 1))
        """):
            pass

    def test_a_health_function_that_returns_a_coroutine_or_false_never_passes(self):
        for result, words in (("check()", "plain function"), ("False", "returned False")):
            with self.running(f"async def check(): pass\nstart(health=lambda: {result})\nsys.stdin.read()"):
                eventually(lambda words=words: words in str(self.reported("health")), True)

    def test_a_forked_child_counts_only_its_own_evaluations_and_names_their_flag(self) -> None:
        with self.running("""
            # With a maximum age, no thread reports between these steps.
            guardian = open_guardian(servers=sys.argv[1], project="p", token="t", timeout=120, cache_dir=sys.argv[2],
                                     max_age=600)
            flags, signals, used = guardian.flags(), guardian._source.signals, guardian._engine.used_keys
            used._clock = lambda: 0
            flags.value("k")
            used.mark_named(used.due())
            flags.value("k")
            if (child := os.fork()) == 0:
                before = used.due().first_keys
                flags.value("k")
                seen = before, used.due().first_keys, signals.counts()
                os._exit(seen != ([], ["k"], {"flags": {"total": 1, "bad": 0}}))
            assert os.waitpid(child, 0)[1] == 0
            assert signals.counts() == {"flags": {"total": 2, "bad": 0}}
        """):
            pass

    def test_a_child_of_multiprocessing_follows_and_is_no_instance(self):
        with self.running("""
            guardian, k = start()
            WSGIMiddleware(None, guardian)
            child = multiprocessing.get_context("fork").Process(target=eventually, args=(k.get, k.get() + 1))
            child.start()
            child.join()
            assert child.exitcode == 0
        """):
            pass
        self.assertEqual([bool(instance) for instance in self.streams[-2:]], [True, False])

    def test_a_client_that_a_child_of_multiprocessing_opens_reports_its_shutdown(self):
        with self.running("""
            lines = os.dup(0)
            multiprocessing.get_context("fork").Process(target=lambda: (start(), os.read(lines, 1))).start()
        """):
            eventually(lambda: self.reported("slot"), ["0"])

    def test_a_short_lived_child_has_no_socket_slot_or_held_lock_of_its_parent(self):
        with self.running("""
            _live.CHILD_DELAY_SECONDS = 600
            before = os.listdir("/dev/fd")
            guardian, k = start()
            sys.stdin.read()
            held, done = threading.Event(), threading.Event()
            def hold():
                with guardian._engine._write_lock, guardian._engine.ledger.lock, guardian._source.signals.lock:
                    held.set()
                    done.wait()
            threading.Thread(target=hold).start()
            held.wait()
            eventually(lambda: len(os.listdir("/dev/fd")), len(before) + 2)
            inherited = {str(resource.fileno()) for resource in _process.private} - {"-1"}
            if os.fork() == 0:
                guardian.observe("x", True)
                assert guardian.bind("k", int).get() == guardian.status().revision
                assert inherited and not any(os.path.exists(f"/dev/fd/{number}") for number in inherited)
                os._exit(0)
            done.set()
            assert os.wait()[1] == 0 and guardian.status().connection_error is None
        """):
            eventually(lambda: self.reported("slot"), ["0"])

    def test_a_fork_waits_for_the_locks_of_a_health_check(self):
        with self.running("""
            lock, forking = threading.Lock(), threading.Event()
            def check():
                with lock:
                    forking.wait()
                    threading.Event().wait(0.1)
            start(health=check)
            eventually(lock.locked, True)
            os.register_at_fork(before=forking.set)
            _live.CHILD_DELAY_SECONDS = 600
            if os.fork() == 0:
                os._exit(lock.locked())
            assert os.wait()[1] == 0
        """):
            pass

    def test_a_master_leaves_the_fleet_until_it_serves(self):
        with self.running("""
            _live.CHILD_DELAY_SECONDS = 600
            guardian, _ = start()
            WSGIMiddleware(None, guardian)
            input()
            os.fork() or os._exit(0)
            input()
            guardian.observe("x", True)
            sys.stdin.read()
        """) as proceed:
            eventually(lambda: len(self.fleet), 1)
            proceed()
            eventually(lambda: (self.fleet, self.streams[-1]), ({}, None))
            proceed()
            eventually(lambda: [signals.get("x") for signals in self.reported("signals")], [{"total": 1, "bad": 0}])

    def test_slots_are_files_where_there_are_no_abstract_sockets(self):
        with tempfile.TemporaryDirectory() as folder, mock.patch("tempfile.tempdir", folder):
            with mock.patch("sys.platform", "darwin"):
                slots = [Slot("s"), Slot("s")]
                slots[0].release()
                slots.append(Slot("s"))
        for slot in slots:
            slot.release()
        self.assertEqual([slot.id[-2:] for slot in slots], [":0", ":1", ":0"])
