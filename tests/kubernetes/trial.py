"""Runs the chart on a real host while clients write through its Service. See `scripts/kubernetes test`.

trial.py WORK GUARDIAN [rollouts]: an empty folder, the program under test, and whether only the rollouts are tried
"""

import json
import os
import shutil
import sys
import time
from pathlib import Path

from cluster import Failure, output, step, within
from host import CONTAINERS, Host
from rollouts import ProbedService
from writer import Writer

CHART = "deploy/helm/guardian"
MEMBERS = "deploy/kubernetes/members"
NAMESPACE = "guardian"
IMAGE = "localhost/guardian"
WRITERS = 2
# The longest time without an acknowledged write, in seconds.
GAP_MAX = 1.0
# Helm values of both releases. The CPU request is lowered, because the default requests of all pods would exceed the
# CPUs of the host. The writers use plain HTTP.
VALUES = ["--set", f"image.repository={IMAGE},image.tag=old,resources.requests.cpu=10m,http.scheme=http", "--set",
          "backup.volume.persistentVolumeClaim.claimName=backups,identity.database.secretName=database"]
CLAIM = """{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"}, "spec": {
    "accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "10Gi"}}}}"""


class Trial:
    """One run of all steps."""

    def __init__(self, host, program):
        self.host, self.program = host, program
        self.writers, self.rows = [], []

    def run(self, only_rollouts):
        step("Kubernetes")
        self.host.start()
        self.host.add_image(self.program, [f"{IMAGE}:old", f"{IMAGE}:new"])
        self.host.add_volumes(12)
        # Pods that break the strictest of the Pod Security Standards are refused.
        output("kubectl", "create", "namespace", NAMESPACE)
        output("kubectl", "label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")
        output("kubectl", "config", "set-context", "--current", f"--namespace={NAMESPACE}")
        output("kubectl", "create", "-f", "-", text=CLAIM)
        output("kubectl", "create", "secret", "generic", "database", f"--from-literal=url={self.host.add_database()}")

        self.measured("install", lambda: self.install("guardian"))
        template = 'go-template={{index .data "api-key" | base64decode}}'
        key = output("kubectl", "get", "secret", "guardian-admin", "-o", template)
        os.environ["GUARDIAN_TOKEN"] = key
        output("guardian", "project", "create", "try")
        self.measured("rollouts under a probe", ProbedService(self.host, self.program).run)
        if only_rollouts:
            return
        address = (self.address("guardian"), 8080)
        self.writers = [Writer(address, key, f"config-{number}") for number in range(WRITERS)]
        for writer in self.writers:
            writer.start()
        self.measured("no fault", lambda: time.sleep(5))
        self.measured("kill the leader's process", self.crash)
        self.measured("delete the leader's pod", self.delete)
        # Before Kubernetes 1.37, the chart's default is a Job that restarts the pods.
        self.measured("update with a Job", lambda: self.upgrade("image.tag=new"))
        self.measured("lose a volume", lambda: output(MEMBERS, "replace", "guardian-1"))
        self.measured("scale from 3 to 5", lambda: output(MEMBERS, "scale", "5"))
        self.measured("scale from 5 to 3", lambda: output(MEMBERS, "scale", "3"))
        for writer in self.writers:
            writer.stop()
        self.measured("restore a backup", self.restore)
        self.measured("install with HTTPS", self.install_with_https)

    def install(self, name, *values):
        """Installs a release. Later `guardian` commands connect to this release's Service."""
        output("helm", "install", name, CHART, *VALUES, *values, "--wait", "--timeout=3m")
        # Helm does not wait for the pods of a StatefulSet with the strategy OnDelete.
        output("kubectl", "wait", "--for=jsonpath={.status.readyReplicas}=3", f"statefulset/{name}", "--timeout=3m")
        output("helm", "test", name)
        os.environ["GUARDIAN_SERVER"] = f"http://{self.address(name)}:8080"
        # The status would be `degraded` without the database.
        within(10, "every part is ready", lambda: '"status":"ok"' in output("guardian", "api", "GET", "/readyz"))

    @staticmethod
    def install_with_https():
        """Installs a release with the default scheme. Its test verifies the certificate of the Service."""
        values = f"image.repository={IMAGE},image.tag=old,resources.requests.cpu=10m,replicas=1,initialMembers=1"
        output("helm", "install", "secure", CHART, "--set", values, "--wait", "--timeout=3m")
        output("kubectl", "wait", "--for=jsonpath={.status.readyReplicas}=1", "statefulset/secure", "--timeout=3m")
        output("helm", "test", "secure")

    @staticmethod
    def upgrade(values):
        output("helm", "upgrade", "guardian", CHART, "--reset-then-reuse-values", "--set", values, "--wait")

    def address(self, name):
        return output("kubectl", "get", "service", name, "-o", "jsonpath={.spec.clusterIP}")

    def leader(self):
        return output("guardian", "cluster", "status").split("leader ")[1].split(",")[0]

    def crash(self):
        """Kills the leader's process, as the OOM killer would. Its container restarts."""
        for container in self.host.running(self.leader()):
            output(*CONTAINERS, "tasks", "kill", "--signal", "SIGKILL", container)
        self.complete()

    def delete(self):
        """Deletes the leader's pod. While the old pod stops, its DNS name may not resolve, because the new pod does not
        exist yet."""
        leader = self.leader()
        old = self.host.running(leader)
        output("kubectl", "delete", "pod", leader, "--force", "--grace-period=0")
        within(60, f"the old {leader} ends", lambda: not old & self.host.running(leader))
        self.complete()

    def complete(self):
        """Waits until all members are reachable and have the whole log."""
        within(60, "all members are back", lambda: all(
            member["reachable"] and member["lag"] == 0
            for member in json.loads(output("guardian", "cluster", "members", "-o", "json"))))

    def restore(self):
        """Replaces the release with a new release that restores a backup. All configs must be unchanged."""
        folder = Path(self.host.work, "volumes", "shared")
        if not list(folder.glob("guardian-guardian-*.backup")):
            raise Failure("the leader has not written a backup")
        output("guardian", "cluster", "backup", "--to", f"{folder}/last.backup")
        shutil.chown(folder / "last.backup", 65532, 65532)
        output("helm", "uninstall", "guardian", "--wait")
        # The backup contains the API keys of the old cluster. The old Secret has the digest of the administrator key.
        self.install("restored", "--set", "backup.restoreFrom=last.backup,secrets.existingSecret=guardian-secrets")
        for number, writer in enumerate(self.writers):
            found = output("guardian", "get", "--project", "try", f"config-{number}").strip()
            if found != str(writer.version):
                raise Failure(f"the restored config-{number} has version {found}, not {writer.version}")
        output("guardian", "set", "--project", "try", "restored", "true")

    def measured(self, name, action):
        """Does a step, and records what the clients saw."""
        step(name)
        for writer in self.writers:
            writer.take()
        began = time.monotonic()
        action()
        seconds = time.monotonic() - began
        if not any(writer.is_alive() for writer in self.writers):
            self.rows.append((name, seconds))
            return
        taken = [writer.take() for writer in self.writers]
        retries = {}
        for _, reasons, _, _ in taken:
            for reason, count in reasons.items():
                retries[reason] = retries.get(reason, 0) + count
        self.rows.append((name, seconds, sum(one[0] for one in taken), sum(retries.values()),
                          max(one[2] for one in taken), sum((one[3] for one in taken), []), retries))

    def table(self):
        """Prints what the clients saw. Returns whether the results are acceptable."""
        good = True
        print(f"\n{'step':<26}{'seconds':>8}{'writes':>8}{'retries':>9}{'longest gap':>13}{'errors':>8}")
        for name, seconds, *rest in self.rows:
            if not rest:
                print(f"{name:<26}{seconds:>8.1f}")
                continue
            writes, retries, gap, errors, reasons = rest
            print(f"{name:<26}{seconds:>8.1f}{writes:>8}{retries:>9}{gap:>11.2f} s{len(errors):>8}"
                  + "".join(f"  {reason}: {count}" for reason, count in reasons.items()))
            for error in errors[:5]:
                print(f"    {error}")
            good = good and not errors and gap <= GAP_MAX
        return good


def main():
    work, program = sys.argv[1:3]
    host = Host(work)
    # The scripts of the chart find the program under this name.
    os.mkdir(f"{work}/bin")
    os.symlink(program, f"{work}/bin/guardian")
    os.environ["PATH"] = f"{work}/bin:{os.environ['PATH']}"
    trial = Trial(host, program)
    try:
        trial.run(sys.argv[3:] == ["rollouts"])
    except Failure as failure:
        trial.table()
        host.last_words()
        sys.exit(f"scripts/kubernetes: {failure}")
    if not trial.table():
        sys.exit(f"scripts/kubernetes: clients saw errors, or a gap of more than {GAP_MAX} s")


if __name__ == "__main__":
    main()
