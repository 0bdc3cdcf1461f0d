"""Slow tests with a real cluster: web servers, the install from git, and the code of the README."""

import json
import shutil
import socket
import subprocess
import unittest
import urllib.request

from cluster_case import ClusterCase
from support import PATIENCE_SECONDS, SDK, eventually, readme

ASGI_APP = """
from checkout import guardian, show_limits
from guardian_config import ASGIMiddleware

async def show(scope, receive, send):
    assert scope["type"] == "http"
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": show_limits({}, lambda *_: None)[0]})

app = ASGIMiddleware(show, guardian)
"""
FLASK_APP = f"""
from flask import Flask
from checkout import guardian, limits
from guardian_config import WSGIMiddleware

app = Flask(__name__)
app.get("/")(lambda: vars(limits.get()))
{readme("app.wsgi_app")}
"""


class Proof(ClusterCase):
    def check_server(self, command, workers):
        shutil.copy(SDK / "example/checkout.py", self.folder)
        (self.folder / "asgi.py").write_text(ASGI_APP)
        self.shell("""guardian set checkout.limits '{"max_items": 10, "currency": "EUR", "timeout_ms": 2000}'""")
        with socket.create_server(("127.0.0.1", 0)) as listener:
            url = f"http://127.0.0.1:{listener.getsockname()[1]}"
            server = subprocess.Popen(
                command.format(listener.fileno()).split(), pass_fds=[listener.fileno()], **self.place
            )
        self.addCleanup(server.wait, PATIENCE_SECONDS)
        self.addCleanup(server.terminate)

        def served():
            with urllib.request.urlopen(url, timeout=PATIENCE_SECONDS) as response:
                return json.load(response)["max_items"]

        self.assertEqual(served(), 10)
        eventually(lambda: len(self.instances()), workers)
        roll_out = "guardian set checkout.limits --stages 1% --bake 1s --wait --merge"
        self.shell(f"""{roll_out} '{{"max_items": 20}}'""")
        self.assertIn("must be one of", self.shell(f"""{roll_out} '{{"currency": "GBP"}}' 2>&1""", status=13))
        self.assertEqual({served() for _ in range(20)}, {20})
        self.assertEqual(len(self.instances()), workers, "a master must not be an instance")
        server.terminate()
        server.wait(PATIENCE_SECONDS)
        # Without a shutdown report, an instance stays listed for an hour.
        eventually(self.instances, [])

    def test_gunicorn_with_preload(self):
        self.check_server("gunicorn --preload --workers 3 --bind fd://{} --log-level warning checkout:app", 3)

    def test_gunicorn_with_flask(self):
        (self.folder / "web.py").write_text(FLASK_APP)
        self.check_server("gunicorn --workers 2 --threads 2 --bind fd://{} --log-level warning web:app", 2)

    def test_uvicorn(self):
        self.check_server("uvicorn --fd {} --log-level warning asgi:app", 1)

    def test_readme_after_an_install_from_git(self):
        shutil.copytree(SDK, self.folder / "repository/sdks/python")
        del self.place["env"]["PYTHONPATH"]
        self.place["env"]["PATH"] = f"{self.folder}/venv/bin:{self.place['env']['PATH']}"
        self.shell(f"""
            python -m venv venv; hash -r; cd repository; REPOSITORY_URL=file://localhost$PWD
            git init --quiet; git add .; git -c user.name=test -c user.email=test@example.org commit --quiet -m test
            {readme("pip install").replace("pip install", "pip uninstall --yes guardian-config-sdk; pip install")}
            test -f ../venv/lib/*/site-packages/guardian_config/py.typed
        """)
        for name, words in (("models", "class Limits"), ("app", "while True"), ("fake", "on_change")):
            (self.folder / f"{name}.py").write_text(readme(words))
        output = self.shell("set +e; exec 2>&1\n" + readme("api-key create"))
        self.assertIn("20", output.splitlines())
        self.assertNotIn("0", output.splitlines())
        self.assertIn("max_items: Input should be greater than 0", output)
        self.assertEqual(self.shell("python fake.py"), "20\n")
        self.shell(readme("contract set"))
        self.assertIn("checkout-2.4", self.shell("""! guardian set checkout.limits '{"max_items": -1}' 2>&1"""))

    def test_generated_type(self):
        schema = {"type": "object", "required": ["max_items"], "properties": {"max_items": {"$ref": "schema:count"}}}
        self.shell("""guardian schema set count '{"type": "integer", "minimum": 1}'""")
        self.shell(f"guardian schema set limits '{json.dumps(schema)}'")
        self.shell(readme("datamodel-codegen"))
        (self.folder / "fake.py").write_text(readme("on_change") + 'guardian.set(limits.key, {"max_items": 0})')
        self.assertIn("max_items: Input should be greater than or equal to 1", self.shell("python fake.py 2>&1", 1))


if __name__ == "__main__":
    unittest.main()
