"""A client that writes through a Service, retries as the API permits, and checks every response."""

import http.client
import json
import threading
import time
import uuid

# Pause before a retry, in seconds.
PAUSE = 0.02
# Timeout of one attempt, in seconds. A pod that was killed does not close its connections.
TIMEOUT = 0.5
# The refusals that permit a retry: see docs/errors.md.
RETRIED = {"behind", "contended", "no_leader", "outcome_unknown", "overloaded", "rate_limited", "unavailable"}


class Writer(threading.Thread):
    """Writes one config of the project `try` repeatedly, and reads it after every tenth write."""

    def __init__(self, address, key, name):
        super().__init__(daemon=True)
        self.address = address
        self.headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
        self.path = f"/api/v1/projects/try/environments/default/configs/{name}"
        self.connection = None
        self.version = 0
        self.stopped = threading.Event()
        # Since the last call of `take`: acknowledged writes, retries by reason, the longest time without an
        # acknowledged write in seconds, and responses that are wrong or permit no retry.
        self.writes, self.retries, self.gap, self.errors = 0, {}, 0.0, []
        self.last = time.monotonic()

    def take(self):
        """Returns (writes, retries, gap, errors) since the last call."""
        self.gap = max(self.gap, time.monotonic() - self.last)
        taken = self.writes, self.retries, self.gap, self.errors
        self.writes, self.retries, self.gap, self.errors = 0, {}, 0.0, []
        return taken

    def stop(self):
        self.stopped.set()
        self.join()

    def run(self):
        while not self.stopped.is_set():
            written = self.version + 1
            condition = {"If-Match": f'"{self.version}"'} if self.version else {"If-None-Match": "*"}
            # With the idempotency key, a retry never writes twice.
            found = self.send("PUT", {"content": written}, condition | {"Idempotency-Key": str(uuid.uuid4())})
            if found is None:
                continue
            if found["version"] != written:
                self.errors.append(f"write {written} has version {found['version']}")
            self.version = found["version"]
            now = time.monotonic()
            self.writes, self.gap, self.last = self.writes + 1, max(self.gap, now - self.last), now
            if written % 10 == 0:
                found = self.send("GET")
                if found and found["content"] != written:
                    self.errors.append(f"read {found['content']} after write {written}")

    def send(self, method, body=None, headers=None):
        """Returns the body of the successful response; None if the request failed permanently, or the writer stops."""
        while True:
            try:
                if self.connection is None:
                    self.connection = http.client.HTTPConnection(*self.address, timeout=TIMEOUT)
                self.connection.request(method, self.path, body and json.dumps(body), self.headers | (headers or {}))
                response = self.connection.getresponse()
                found = json.loads(response.read())
                if response.status < 300:
                    return found
                reason = found["code"]
            except (OSError, http.client.HTTPException) as error:
                reason = type(error).__name__
            # The next attempt may reach another node.
            self.connection.close()
            self.connection = None
            if reason not in RETRIED and not reason[0].isupper():
                self.errors.append(f"{method}: {reason}")
                return None
            self.retries[reason] = self.retries.get(reason, 0) + 1
            if self.stopped.is_set():
                return None
            time.sleep(PAUSE)
