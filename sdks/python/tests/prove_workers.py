"""Slow tests of servers that fork workers. The frameworks are real, and a stand-in for a node records their reports."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from node import Node
from simple_websocket import Client
from support import LAMBDA_EVENT, PATIENCE_SECONDS, eventually

from guardian_config._route_call import route_number

PRELUDE = """
from dataclasses import dataclass
from guardian_config import *

@dataclass
class Limits:
    max_items: int
"""
CLIENT = f"""{PRELUDE}
guardian = open_guardian(service="workers")
limits = guardian.bind("k", Limits)
"""
WEB = f"""{CLIENT}
def show(environ, start_response):
    start_response("200 OK", [])
    return [b"%d" % limits.get().max_items]

application = WSGIMiddleware(show, guardian)
"""
FAILS_WITH_CANDIDATE = WEB.replace('"200 OK"', '"200 OK" if limits.get().max_items else "500 Error"')
CELERY = f"""{CLIENT}
from celery import Celery, signals

app = Celery(broker="memory://")
app.conf.worker_prefetch_multiplier = 10

@app.task
@guardian.job()
def max_items():
    return limits.get().max_items

@signals.task_prerun.connect
def await_connection(**details):
    guardian._source._has_caught_up.wait()

@signals.worker_ready.connect
def send_tasks(**details):
    for _ in range(5):
        max_items.delay()
"""
FLASK = f"""{CLIENT}
import io, flask, flask_sock

application = flask.Flask(__name__)
application.wsgi_app = WSGIMiddleware(application.wsgi_app, guardian)

class OnlyForSendfile(io.FileIO):
    def read(self, *size):
        raise AssertionError("the file is read in Python")
    readline = __next__ = read

@application.get("/")
def download():
    response = flask.send_file(OnlyForSendfile("rows.csv"), "text/csv")
    response.content_length = int(flask.request.args["size"])
    return response

@flask_sock.Sock(application).route("/echo")
def echo(socket):
    socket.send(socket.receive())
"""
MANGUM = f"""{CLIENT}
import fastapi, mangum, time

api = fastapi.FastAPI()
api.add_middleware(ASGIMiddleware, guardian=guardian)
api.get("/")(lambda: limits.get().max_items)
handler = mangum.Mangum(api)
calls = 0
while calls < 10 or body != "20":
    body = handler({LAMBDA_EVENT}, None)["body"]
    calls += 1
    open("calls", "w").write(str(calls))
    time.sleep(0.02)
"""
READS_SETTINGS = """
from guardian_config import *
from guardian_config.pydantic_settings import GuardianSettingsSource
from pydantic_settings import BaseSettings

guardian = open_guardian(service="workers")

class Settings(BaseSettings):
    max_items: int

    @classmethod
    def settings_customise_sources(cls, settings_cls, **sources):
        return (GuardianSettingsSource(settings_cls, guardian, "k"),)

def connect():
    raise ConnectionError(f"no host has {Settings().max_items} items")
"""
FAILS_IN_LIFESPAN = """
import contextlib, fastapi

@contextlib.asynccontextmanager
async def lifespan(app):
    connect()
    yield

application = fastapi.FastAPI(lifespan=lifespan)
"""
#: At the pace of `eventually`, such a worker lives long enough to become an instance.
REQUESTS_PER_WORKER = 40
GUNICORN = "gunicorn --bind fd://{} --log-level warning --timeout 120 app"
UVICORN = "uvicorn --fd {} --log-level warning app:application"
UVICORN_WORKERS = f"{UVICORN} --workers 2 --timeout-worker-healthcheck 120"
UWSGI = "uwsgi --http-socket fd://{} --module app --processes 2 --enable-threads --die-on-term --logto uwsgi.log"


class Workers(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.node = Node()
        self.addCleanup(self.node.server_close)
        self.addCleanup(self.node.shutdown)
        self.node.report_after_ms = 500
        self.node.publish({"max_items": 10})

    def start(self, command, program, **options):
        (self.folder / "app.py").write_text(program)
        variables = os.environ | {
            "GUARDIAN_SERVER": self.node.url,
            "GUARDIAN_PROJECT": "p",
            "GUARDIAN_TOKEN": "t",
            "GUARDIAN_TIMEOUT": str(PATIENCE_SECONDS),
            "GUARDIAN_TEST_PATIENCE": "1000",
            "GUARDIAN_CACHE_DIR": str(self.folder),
            "XDG_RUNTIME_DIR": str(self.folder),
        }
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.url = f"http://127.0.0.1:{listener.getsockname()[1]}"
            words = command.format(listener.fileno()).split()
            self.server = subprocess.Popen(
                words, pass_fds=[listener.fileno()], stdin=subprocess.DEVNULL, cwd=self.folder, env=variables, **options
            )
        self.addCleanup(self.server.wait, PATIENCE_SECONDS)
        self.addCleanup(self.server.terminate)

    def served(self):
        with urllib.request.urlopen(self.url, timeout=PATIENCE_SECONDS) as response:
            return int(response.read())

    def reported(self, field):
        return [report.get(field) for report in list(self.node.fleet.values())]

    def finished(self):
        """Return how much work each process has reported, if it has done any."""
        counts = [report["measures"].get("work", {}).get("finished") for report in list(self.node.reports.values())]
        return [count for count in counts if count]

    def check_clean_stop(self):
        self.server.terminate()
        self.server.wait(PATIENCE_SECONDS)
        self.assertEqual(self.node.fleet, {})

    def check_two_workers(self, command, program=WEB):
        self.start(command, program)
        self.assertEqual(self.served(), 10)
        eventually(lambda: len(self.node.fleet), 2)
        old_revision = len(self.node.streams)
        self.node.publish({"max_items": 20})
        eventually(lambda: [revision > old_revision for revision in self.reported("applied_revision")], [True, True])
        self.assertEqual({self.served() for _ in range(9)}, {20})
        self.check_clean_stop()
        self.assertEqual(sum(self.finished()), 10)

    def test_gevent_without_preload(self):
        self.check_two_workers(f"{GUNICORN} --workers 2 --worker-class gevent")

    def test_gevent_patches_long_after_the_fork(self):
        (self.folder / "gunicorn.conf.py").write_text("import time\ndef post_fork(server, worker): time.sleep(3)")
        self.check_two_workers(f"{GUNICORN} --workers 2 --worker-class gevent --preload")

    def test_gevent_patches_before_the_fork(self):
        program = f"from gevent import monkey\nmonkey.patch_all()\n{WEB}"
        self.check_two_workers(f"{GUNICORN} --workers 2 --worker-class gevent --preload", program)

    def test_a_gevent_master_leaves_the_fleet_although_the_node_is_slow(self):
        self.node.report_delay = 0.5
        report = "guardian._source._announce()\nguardian._source._reporter.report()\nimport time\ntime.sleep(0.1)"
        program = f"from gevent import monkey\nmonkey.patch_all()\n{WEB}\n{report}"
        self.start(f"{GUNICORN} --worker-class gevent --preload", program)
        eventually(lambda: (len(self.node.reports), len(self.node.fleet)), (2, 1))

    def test_uwsgi_without_lazy_apps(self):
        self.check_two_workers(f"{UWSGI} --master")

    def test_uwsgi_with_lazy_apps(self):
        self.check_two_workers(f"{UWSGI} --master --lazy-apps")

    def test_uwsgi_with_another_hook(self):
        self.start(f"{UWSGI} --master", f"{WEB}\nimport uwsgi\nuwsgi.post_fork_hook = lambda: None")
        self.assertEqual(self.served(), 10)
        self.node.publish({"max_items": 20})
        eventually(self.served, 20)

    def test_a_new_uwsgi_worker_does_not_return_to_the_values_of_its_master(self):
        self.start(f"{UWSGI} --master --max-requests 3 --min-worker-lifetime 1", WEB)
        eventually(lambda: len(self.node.fleet), 2)
        self.node.publish({"max_items": 20})
        eventually(lambda: [revision > 3 for revision in self.reported("applied_revision")], [True, True])
        self.node.publish({"max_items": "many"})
        eventually(lambda: all(self.reported("rejected")), True)
        old_workers = set(self.node.fleet)
        eventually(lambda: self.served() and old_workers.isdisjoint(list(self.node.fleet)), True)
        eventually(lambda: len(self.node.fleet), 2)
        self.assertEqual(self.served(), 20)

    def check_download(self):
        rows = b"a,b\n" * 10_000
        (self.folder / "rows.csv").write_bytes(rows)
        with urllib.request.urlopen(f"{self.url}/?size={len(rows)}", timeout=PATIENCE_SECONDS) as response:
            self.assertEqual(response.read(), rows)

    def test_uwsgi_sends_a_file_itself(self):
        self.start(f"{UWSGI} --master --lazy-apps --offload-threads 1", FLASK)
        self.check_download()
        eventually(self.finished, [1])

    def test_gunicorn_sends_a_file_itself_and_a_websocket_is_no_failure(self):
        self.start(f"{GUNICORN} --threads 2", FLASK)
        websocket = Client.connect(f"ws{self.url.removeprefix('http')}/echo")
        websocket.send("hello")
        self.assertEqual(websocket.receive(PATIENCE_SECONDS), "hello")
        self.check_download()
        eventually(lambda: bool(self.finished()), True)
        self.check_clean_stop()
        [report] = self.node.reports.values()
        self.assertEqual(report["signals"]["http"], {"total": 1, "bad": 0})

    def test_mangum_without_a_maximum_age_gets_changes_and_connects_again_only_once(self):
        self.start("python app.py", MANGUM)
        calls = self.folder / "calls"
        eventually(lambda: calls.exists() and int(calls.read_text() or 0) >= 10 and bool(self.node.fleet), True)
        self.node.publish({"max_items": 20})
        self.assertEqual(self.server.wait(PATIENCE_SECONDS), 0)
        self.assertEqual(self.node.fleet, {})
        # The end of the first lifespan and the publication each cost one.
        self.assertLessEqual(len(self.node.streams), 3)
        self.assertLessEqual(len(self.node.reports), 2)

    def test_celery_children_report_their_jobs_and_their_end(self):
        self.node.report_after_ms = 15_000
        self.start("celery --quiet --app app worker --concurrency 1 --max-tasks-per-child 2", CELERY)
        eventually(self.finished, [2, 2, 1])
        self.assertEqual([signals["job"] for signals in self.reported("signals")], [{"total": 1, "bad": 0}])
        self.check_clean_stop()

    def test_recycled_workers_start_on_an_invalid_config(self):
        self.start(f"{GUNICORN} --max-requests 2", WEB)
        self.assertEqual(self.served(), 10)
        self.node.publish({"max_items": "many"})
        self.assertEqual({self.served() for _ in range(4)}, {10})
        eventually(lambda: "expected integer" in str(self.reported("rejected")), True)
        self.node.publish({"max_items": 20})
        eventually(lambda: self.reported("rejected"), [None])
        self.assertEqual(self.served(), 20)

    def check_a_run_outlasts_its_workers(self, command):
        def failures_in_a_row():
            with contextlib.suppress(urllib.error.HTTPError):
                self.served()
            items = [item for routes in self.reported("routes") for item in (routes or {}).get("items", ())]
            return max((item["run"]["results"] for item in items if "run" in item), default=0)

        self.node.candidate = {"max_items": 0}
        self.node.asked_routes = str(route_number("*"))
        self.start(command, FAILS_WITH_CANDIDATE)
        eventually(lambda: failures_in_a_row() > REQUESTS_PER_WORKER, True)

    def test_a_run_outlasts_the_workers_of_gunicorn(self):
        self.check_a_run_outlasts_its_workers(f"{GUNICORN} --max-requests {REQUESTS_PER_WORKER}")

    def test_a_run_outlasts_the_workers_of_gunicorn_with_preload(self):
        self.check_a_run_outlasts_its_workers(f"{GUNICORN} --max-requests {REQUESTS_PER_WORKER} --preload")

    def test_a_run_outlasts_the_workers_of_uwsgi(self):
        recycling = f"--max-requests {REQUESTS_PER_WORKER} --min-worker-lifetime 1"
        self.check_a_run_outlasts_its_workers(f"{UWSGI} --master --processes 1 {recycling}")

    def test_a_worker_that_cannot_start_says_why(self):
        self.node.publish({"max_items": "many"})
        self.start(GUNICORN, WEB)
        self.assertNotEqual(self.server.wait(PATIENCE_SECONDS), 0)
        self.assertEqual(self.reported("crash"), ["ConfigError: k: max_items: expected integer, got string"])

    def check_failed_start(self, command, failure, reason="ConnectionError: no host has 10 items"):
        self.start(command, READS_SETTINGS + failure, start_new_session=True)
        # uvicorn ignores TERM while it waits for the health check of a worker that has died.
        self.addCleanup(os.killpg, self.server.pid, signal.SIGKILL)
        eventually(lambda: any(self.reported("crash")), True)
        crash = next(report for report in list(self.node.fleet.values()) if "crash" in report)
        self.assertIn(reason, crash["crash"])
        self.assertEqual((crash["at_start"], crash.get("needs_restart")), (["k"], None))

    def test_failed_import_under_uvicorn(self):
        self.check_failed_start(UVICORN, "connect()")

    def test_failed_import_under_uvicorn_with_workers(self):
        self.check_failed_start(UVICORN_WORKERS, "connect()", "the import of app has raised")

    def test_failed_import_under_gunicorn(self):
        self.check_failed_start(GUNICORN, "connect()")

    def test_failed_lifespan(self):
        self.check_failed_start(UVICORN, FAILS_IN_LIFESPAN)

    def test_failed_lifespan_with_workers(self):
        self.check_failed_start(UVICORN_WORKERS, FAILS_IN_LIFESPAN)

    def test_failed_lifespan_with_the_middleware(self):
        self.check_failed_start(UVICORN, FAILS_IN_LIFESPAN + "application.add_middleware(ASGIMiddleware, guardian)")
