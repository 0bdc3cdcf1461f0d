"""Runs the README's own text for Django, FastAPI, Lambda and Celery, with the real frameworks and a real cluster."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import urllib.request

from cluster_case import ClusterCase
from support import LAMBDA_EVENT, PATIENCE_SECONDS, eventually, readme

ROLL_OUT = "guardian set --stages 100% --bake 1s --wait"
#: A broker and results in files need no further server.
CELERY_CONFIG = """
broker_transport_options = {"data_folder_in": "queue", "data_folder_out": "queue"}
result_backend = "file://results"
"""
CELERY_CALL = f"import celery; print(celery.Celery().send_task('tasks.max_items').get({PATIENCE_SECONDS}))"
#: Like the runtime of Lambda, it calls the handler for each line of its input.
LAMBDA_RUNTIME = f"""
import function, sys
for line in sys.stdin:
    print(function.handler({LAMBDA_EVENT}, None)["body"], flush=True)
"""


class Recipes(ClusterCase):
    def setUp(self):
        super().setUp()
        self.place["env"]["GUARDIAN_TIMEOUT"] = str(PATIENCE_SECONDS)
        self.shell("""guardian set checkout.limits '{"max_items": 10}'""")
        self.append("models.py", "class Limits")
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port = listener.getsockname()[1]

    def append(self, name, words):
        with open(self.folder / name, "a") as file:
            file.write(readme(words))

    def create_django_project(self):
        self.shell("django-admin startproject shop .")
        self.append("shop/settings.py", "GUARDIAN.at_start")
        self.append("shop/wsgi.py", "settings.GUARDIAN")
        self.append("shop/urls.py", "urlpatterns")
        self.append("tests.py", "django.test")

    def start(self, command):
        self.server = subprocess.Popen(command.split(), stdin=subprocess.DEVNULL, start_new_session=True, **self.place)
        self.addCleanup(self.kill)

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.server.pid, signal.SIGKILL)
        self.server.wait()

    def served(self):
        self.assertIsNone(self.server.poll())
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}", timeout=PATIENCE_SECONDS) as response:
                return json.load(response)["max_items"]
        except OSError as error:
            return error

    def check_changes(self, read, instances, counted_in="http"):
        eventually(read, 10)
        eventually(lambda: len(self.instances()), instances)
        self.shell("""guardian set checkout.limits '{"max_items": 20}' --wait""")
        self.assertEqual(read(), 20)
        refusal = self.shell(f"""{ROLL_OUT} checkout.limits '{{"max_items": 0}}' 2>&1""", status=13)
        self.assertIn("max_items: Input should be greater than 0", refusal)
        self.assertEqual(read(), 20)
        eventually(lambda: any(counted_in in each.get("signals", ()) for each in self.instances()), True)
        self.assertEqual(len(self.instances()), instances)

    def check_clean_stop(self):
        self.server.terminate()
        self.server.wait(PATIENCE_SECONDS)
        eventually(self.instances, [])

    def test_django_commands_without_a_server(self):
        self.create_django_project()
        self.shell("guardian export dev.ndjson")
        output = self.shell("unset ${!GUARDIAN_*}; exec 2>&1\n" + readme("manage.py migrate"))
        for words in ("GUARDIAN_OFFLINE_FILE", "no issues", "Applying sessions", "Ran 1 test"):
            self.assertIn(words, output)

    def test_django_runserver(self):
        self.create_django_project()
        self.start(f"python manage.py runserver {self.port}")
        self.check_changes(self.served, 1)

    def test_django_gunicorn(self):
        self.create_django_project()
        self.start(f"gunicorn --workers 2 --timeout 120 --log-level warning --bind 127.0.0.1:{self.port} shop.wsgi")
        self.check_changes(self.served, 2)
        self.shell("guardian set checkout.session-seconds 60")
        eventually(lambda: [each.get("needs_restart") for each in self.instances()], [["checkout.session-seconds"]] * 2)
        self.assertIn("SESSION_COOKIE_AGE = 60\n", self.shell("python manage.py diffsettings"))
        self.check_clean_stop()

    def test_fastapi(self):
        self.append("web.py", "Depends(limits.get)")
        options = "--workers 2 --timeout-worker-healthcheck 120 --log-level warning"
        self.start(f"uvicorn web:app --port {self.port} {options}")
        self.check_changes(self.served, 2)
        self.check_clean_stop()

    def test_fastapi_offline_with_an_override(self):
        self.append("web.py", "Depends(limits.get)")
        with open(self.folder / "web.py", "a") as file:
            file.write("app.dependency_overrides[limits.get] = lambda: Limits(max_items=3)")
        self.shell("guardian export dev.ndjson")
        self.start(f"env -u GUARDIAN_SERVER GUARDIAN_OFFLINE_FILE=dev.ndjson uvicorn web:app --port {self.port}")
        eventually(self.served, 3)

    def check_lambda(self, addition=""):
        recipe = readme("Mangum(api)").replace("/tmp/guardian", str(self.folder))
        (self.folder / "function.py").write_text(recipe + addition)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        with subprocess.Popen(["python", "-c", LAMBDA_RUNTIME], **pipes, **self.place) as runtime:

            def invoke():
                print(file=runtime.stdin, flush=True)
                return json.loads(runtime.stdout.readline())["max_items"]

            self.assertEqual(invoke(), 10)
            self.shell("""guardian set checkout.limits '{"max_items": 20}'""")
            eventually(invoke, 20)
            self.assertEqual(self.instances(), [])
        self.assertEqual(runtime.returncode, 0)

    def test_lambda(self):
        self.check_lambda()

    def test_lambda_with_the_middleware(self):
        self.check_lambda("from guardian_config import ASGIMiddleware\napi.add_middleware(ASGIMiddleware, guardian)")

    def test_celery(self):
        self.append("tasks.py", "@app.task")
        (self.folder / "broker.py").write_text(CELERY_CONFIG)
        self.shell("mkdir queue results")
        self.place["env"] |= {"CELERY_BROKER_URL": "filesystem://", "CELERY_CONFIG_MODULE": "broker"}
        self.start("celery --quiet --app tasks worker --concurrency 2")
        self.check_changes(lambda: int(self.shell(f'python -c "{CELERY_CALL}"')), 2, "job")
        self.check_clean_stop()
