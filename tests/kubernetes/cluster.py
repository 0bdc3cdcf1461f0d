"""The control plane of Kubernetes: real processes, in the namespaces of this process (see scripts/kubernetes)."""

import http.client
import json
import os
import ssl
import subprocess
import sys
import time
from pathlib import Path

# The address of the machine, on its loopback interface. Pods reach the API server and the DNS server here.
ADDRESS = "10.0.0.1"
SERVICES = "10.96.0.0/16"
PODS = "10.244.0.0/24"
PORT = 6443
# Where a pod finds the token of its service account.
ACCOUNT = Path("/run/secrets/kubernetes.io/serviceaccount")
# Refuses pods that break the strictest Pod Security Standard, and warns about objects that would create such pods.
STRICT = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
# Tokens, users and groups. `host` is the host that runs pods.
USERS = """admin,admin,1,system:masters
controllers,system:kube-controller-manager,2
scheduler,system:kube-scheduler,3
host,system:node:host,4,system:nodes
proxy,system:kube-proxy,5
"""


class Failure(Exception):
    """A check failed, or a component did not start. The message says which."""


def step(text):
    """Prints what comes next, with the seconds since the start."""
    print(f"== {text} ({time.monotonic() - step.began:.0f} s)", flush=True)


step.began = time.monotonic()


def within(seconds, what, condition):
    """Repeats `condition` until it returns a true value, and returns that value. A failure counts as false."""
    until, last = time.monotonic() + seconds, None
    while time.monotonic() < until:
        try:
            found = condition()
            if found:
                return found
            last = found
        except (Failure, OSError, http.client.HTTPException) as error:
            last = error
        time.sleep(0.1)
    raise Failure(f"not within {seconds} s: {what}" + (f" ({last})" if last else ""))


class Cluster:
    """The control plane. Its programs are on PATH, and its files and logs in the folder `work`."""

    def __init__(self, work):
        self.work = work
        self.processes = {}
        os.environ["PATH"] += ":/usr/sbin"
        os.environ["KUBECONFIG"] = self.access("admin")
        # The programs also write to fixed paths in /run. A private mount keeps these files off the real machine.
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
        # All components listen on one address. The default route covers the Service addresses, which only kube-proxy
        # knows.
        for command in ("link set lo up", f"address add {ADDRESS}/32 dev lo",
                        f"route add default dev lo src {ADDRESS}"):
            subprocess.run(["ip", *command.split()], check=True)

    def access(self, user):
        """The path of a new kubeconfig for one of USERS."""
        server = {"server": f"https://{ADDRESS}:{PORT}", "insecure-skip-tls-verify": True}
        path = f"{self.work}/{user}.kubeconfig"
        self.write(path, json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": user, "user": {"token": user}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": user}}]}))
        return path

    @staticmethod
    def write(path, text):
        """Writes a file that only root can read. Returns its path."""
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def run(self, name, *command):
        """Starts a process. Its log is NAME.log."""
        with open(f"{self.work}/{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def start(self):
        """Starts the control plane, and waits until it is ready."""
        key = f"{self.work}/accounts.pem"
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, stderr=subprocess.DEVNULL)
        etcd = "http://127.0.0.1:2379"
        self.run("etcd", "etcd", f"--data-dir={self.work}/etcd", "--unsafe-no-fsync",
                 f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}")
        self.run("apiserver", "kube-apiserver", f"--etcd-servers={etcd}", f"--cert-dir={self.work}/certificates",
                 f"--advertise-address={ADDRESS}", f"--secure-port={PORT}", f"--service-cluster-ip-range={SERVICES}",
                 f"--token-auth-file={self.write(f'{self.work}/users', USERS)}", "--authorization-mode=Node,RBAC",
                 "--service-account-issuer=https://kubernetes.default.svc", f"--service-account-key-file={key}",
                 f"--service-account-signing-key-file={key}", "--kubelet-preferred-address-types=InternalIP")
        within(60, "the API server is ready", lambda: self.call("GET", "/readyz") == "ok")
        self.run("controllers", "kube-controller-manager", f"--kubeconfig={self.access('controllers')}",
                 "--leader-elect=false", "--use-service-account-credentials",
                 f"--service-account-private-key-file={key}",
                 f"--root-ca-file={self.work}/certificates/apiserver.crt")
        self.run("scheduler", "kube-scheduler", f"--kubeconfig={self.access('scheduler')}", "--leader-elect=false")

    def call(self, method, path, body=None, kind="application/json"):
        """Sends a request to the API server as the administrator. Returns the parsed JSON body, or else its text."""
        # The certificate is self-signed and is not verified, because the network is private to this process.
        connection = http.client.HTTPSConnection(
            ADDRESS, PORT, timeout=30, context=ssl._create_unverified_context())
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Authorization": "Bearer admin", "Content-Type": kind})
            response = connection.getresponse()
            text = response.read().decode()
        finally:
            connection.close()
        if response.status >= 400:
            raise Refused(response.status, f"{method} {path}: {response.status} {text[:500]}")
        return json.loads(text) if text.startswith("{") else text

    def dead(self):
        """The processes that ended by themselves."""
        return [name for name, process in self.processes.items() if process.poll() is not None]

    def last_words(self):
        """Prints the end of the logs of processes that ended."""
        for name in self.dead():
            print(f"-- {name} ended", file=sys.stderr)
            subprocess.run(["tail", "-n", "15", f"{self.work}/{name}.log"], stdout=sys.stderr, check=False)


class Refused(Failure):
    """The API server refused a request with `status`."""

    def __init__(self, status, text):
        super().__init__(text)
        self.status = status


def output(*command, text=None):
    """Runs a program to its end, with `text` as its input. Returns its output."""
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{' '.join(command)}: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout
