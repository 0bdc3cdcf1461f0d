"""The cluster of docs/production.md in the working folder, with its operator's shell."""
import http.client
import os
import re
import ssl
import subprocess
from pathlib import Path

from connection import Connection
from nodes import Node, wait_until

COMMAND_WITHIN_S = 300


def attempt(script, **variables):
    return subprocess.run(["bash", "-euo", "pipefail", "-c", script], env=os.environ | variables, text=True,
                          stdin=subprocess.DEVNULL, capture_output=True, timeout=COMMAND_WITHIN_S)


def shell(script, **variables):
    done = attempt(script, **variables)
    with open("operator.log", "a") as log:
        log.write(f"$ {script}\n{done.stdout}{done.stderr}\n")
    assert done.returncode == 0, f"status {done.returncode} of\n{script}\n{done.stderr}"
    return done.stdout.strip()


class TlsNode(Node):
    def __init__(self, cluster, name, http_port, peer_port):
        super().__init__(Path(), name, http_port, peer_port)
        self.config = Path(cluster, name, "guardian.toml")
        self.url = f"https://127.0.0.1:{http_port}"
        self.member = f"{name}=127.0.0.1:{peer_port}={self.url}"
        self.settings["egress.allow"] = "127.0.0.1"
        self.settings["identity.registration"] = "invitation"

    def call(self, key, method, path, body=None):
        with Connection(self.url, key) as connection:
            trust = ssl.create_default_context(cafile="prod-ca.pem")
            connection.http = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=trust)
            return connection.call(method, path, body)

    def api(self, key, method, path, body=None):
        response = self.call(key, method, f"/api/v1{path}", body)
        assert 200 <= response.status < 300, f"{method} {path}: {response}"
        return response.json()


class Installation:
    def __init__(self, ports):
        self.ports = ports
        self.nodes = []
        self.program = Path("bin/guardian").absolute()
        self.program.parent.mkdir()

        for name in [name for name in os.environ if name.startswith("GUARDIAN_")]:
            del os.environ[name]
        os.environ.update(PATH=f"{self.program.parent}:{os.environ['PATH']}", GUARDIAN_CONFIG="contexts.toml",
                          GUARDIAN_PROJECT="shop", GUARDIAN_TOKEN_FILE="admin.key")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.kill()

    def install(self, program):
        link = self.program.with_suffix(".new")
        link.symlink_to(program)
        link.replace(self.program)

    def create(self, cluster, options=""):
        self.nodes = [TlsNode(cluster, f"node{n + 1}", self.ports[n], self.ports[n + 3]) for n in range(3)]
        members = " ".join(f"--member {node.member}" for node in self.nodes)
        servers = ",".join(node.url for node in self.nodes)
        shell(f"""guardian init --out {cluster} --cluster-id {cluster} {members} --tls {options} \
                --database-file database.url --backup-dir "$PWD/backups" --backup-key backup.key | tail -n 1 > admin.key
            cp prod/ca/http-ca.pem prod-ca.pem
            guardian context set prod --server {servers} --ca-file prod-ca.pem
            guardian context use prod""")

    def start(self):
        for node in self.nodes:
            node.start(self.program)
        for node in self.nodes:
            node.ready()

    def stop(self):
        for node in self.nodes:
            node.stop()

    def rolling_restart(self, secrets_in_use=()):
        for node in self.nodes:
            node.stop()
            text = re.sub(r"^secrets_in_use = .*\n", "", node.config.read_text(), flags=re.M)
            assert "\n[identity]\n" in text
            setting = f"secrets_in_use = {list(secrets_in_use)}"
            node.config.write_text(text.replace("\n[identity]\n", f"\n[identity]\n{setting}\n"))
            node.start(self.program)
            node.ready()

    def wait_for_log(self, line, times):
        wait_until(lambda: all(node.log.read_text().count(line) >= times for node in self.nodes),
                   f"a node has not logged `{line}` {times} times")


def blocks_of(page, heading):
    """The shell blocks of one `##` section of a page of the manual."""
    section = page.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"^```sh\n(.*?)^```", section, re.M | re.S)
