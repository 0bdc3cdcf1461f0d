"""The rightful clients: a program that writes all the time, a user with a second factor, and a webhook's receiver."""
import base64
import hmac
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from installation import attempt, shell
from nodes import wait_until
from released_users import PASSWORD, one_time_code


class Writer(threading.Thread):
    """Runs the command line once for each write, and repeats none."""

    def __init__(self, program):
        super().__init__(daemon=True)
        self.program = program
        self.count = 0
        self.failures = []
        self.stopping = threading.Event()

    def run(self):
        while not self.stopping.wait(0.2):
            done = attempt(f"'{self.program}' set counter {self.count + 1}", GUARDIAN_TOKEN_FILE="writer.key")
            if done.returncode != 0:
                self.failures.append(done.stderr)
            self.count += 1

    def progress(self):
        """Waits for a write that has read the present files."""
        goal = self.count + 2
        wait_until(lambda: self.count >= goal, "the writer is stuck")
        assert not self.failures, self.failures

    def finish(self):
        self.progress()
        self.stopping.set()
        self.join()
        assert not self.failures, self.failures


class FactorUser:
    def __init__(self, node, admin):
        self.login = {"email": "tess@example.org", "password": PASSWORD}
        self.id = node.api(admin, "POST", "/users", {"name": "Tess", **self.login})["id"]
        token = node.api(None, "POST", "/auth/login", self.login)["access_token"]
        self.secret = node.api(token, "POST", "/auth/second-factor/enrolment", {"password": PASSWORD})["secret"]
        self.code = one_time_code(self.secret)
        node.api(token, "POST", "/auth/second-factor/confirmation", {"code": self.code})

    def reset_password(self, node):
        self.login["password"] = "nine loud herons on the roof"
        token = shell(f"cat reset-{self.id}.token")
        node.api(None, "POST", "/auth/password/reset", {"token": token, "new_password": self.login["password"]})

    def sign_in(self, node):
        wait_until(lambda: one_time_code(self.secret) != self.code, "there is no unused code")
        challenge = node.api(None, "POST", "/auth/login", self.login)["challenge"]
        self.code = one_time_code(self.secret)
        session = node.api(None, "POST", "/auth/second-factor", {"challenge": challenge, "code": self.code})
        node.api(session["access_token"], "GET", "/auth/me")


class MessageHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.messages.append((self.headers, self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(HTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), MessageHandler)
        self.messages = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def gets_signatures_by(self, secret):
        """Whether a test message of any webhook is signed with this secret."""
        self.messages.clear()
        shell("guardian webhook list -o name | xargs -r -n 1 guardian webhook test")
        key = base64.b64decode(secret.removeprefix("whsec_"))
        for headers, body in self.messages:
            signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
            if base64.b64encode(hmac.digest(key, signed, "sha256")).decode() in headers["webhook-signature"]:
                return True
        return False
