"""Checks the chart and the agent with a real control plane and simulated hosts. See `scripts/kubernetes check`.

check.py WORK GUARDIAN DEFINITIONS: an empty folder, the program under test, and the third-party
CustomResourceDefinitions
"""

import os
import sys
from pathlib import Path

from cluster import ACCOUNT, ADDRESS, PORT, STRICT, Cluster, Failure, Refused, output, step, within
from configmaps import ConfigMapCheck
from hosts import SimulatedHosts

CHART = Path("deploy/helm/guardian")
PLAIN = Path("deploy/kubernetes/guardian.yaml")
NAMESPACE = "guardian"
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
SET = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/guardian"


class Check:
    """One run of all checks."""

    def __init__(self, cluster, program, definitions):
        self.cluster, self.program, self.definitions = cluster, program, definitions
        self.hosts = SimulatedHosts(cluster)

    def run(self):
        step("the control plane")
        self.cluster.start()
        self.hosts.start()
        self.prepare()
        step("every value set is valid")
        self.value_sets()
        step("all pods start together")
        self.install()
        step("a drain stops one node at a time")
        self.drain()
        step("a broken update stops one node, and can be corrected")
        self.update()
        step("scaling restarts no other node, and keeps the volumes")
        self.scale()
        step("the service accounts have no other rights")
        self.rights()
        ConfigMapCheck(self.cluster, self.program).run()
        step("everything holds")

    def prepare(self):
        """Creates the namespace, the volumes, and the third-party CustomResourceDefinitions."""
        call = self.cluster.call
        call("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": STRICT}})
        within(20, "the namespace has its service account", lambda: call(
            "GET", f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts/default"))
        call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "test", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"})
        for number in range(5):
            call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"volume-{number}"}, "spec": {
                "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "test",
                "hostPath": {"path": "/tmp"}}})
        output("kubectl", "create", "-f", self.definitions)
        output("kubectl", "wait", "--for=condition=Established", "--timeout=30s", "-f", self.definitions)

    def value_sets(self):
        """The API server accepts all objects of the chart, without a warning."""
        sets = sorted((CHART / "ci").glob("*.yaml"))
        plain = PLAIN.read_text(encoding="utf-8")
        self.accepts(str(PLAIN), plain)
        for values in sets:
            self.accepts(str(values), output(
                "helm", "template", "guardian", str(CHART), "--namespace", NAMESPACE, "--values", str(values)))
        for right, wrong in (("Parallel", "Paralel"), ("minReadySeconds", "minReadySecond")):
            try:
                self.accepts("", plain.replace(right, wrong))
            except Failure:
                continue
            raise Failure(f"the API server accepts {wrong}, so this check cannot detect typos")
        print(f"{len(sets) + 1} sets of manifests")

    def accepts(self, name, manifests):
        done = output("sh", "-c", "kubectl apply --namespace guardian --dry-run=server --validate=strict -f - 2>&1",
                      text=manifests)
        if "Warning" in done:
            raise Failure(f"{name}: {done}")

    def install(self):
        """The pods start together, because none is ready before all have started."""
        self.hosts.unready = {f"guardian-{number}" for number in range(3)}
        output("helm", "install", "guardian", str(CHART), "--namespace", NAMESPACE)
        within(20, "three pods run", lambda: len(self.pods("Running")) == 3)
        self.hosts.unready = set()
        self.settled(3)

    def drain(self):
        """An eviction is refused while another pod is not ready. A broken pod can always be evicted."""
        self.hosts.unready = {"guardian-0"}
        self.healthy(2)
        try:
            self.evict("guardian-1")
        except Refused as refused:
            if refused.status != 429:
                raise
        else:
            raise Failure("a second node was evicted")
        self.hosts.unready = {"guardian-0", "guardian-1"}
        self.healthy(1)
        self.replaced("guardian-0", lambda: self.evict("guardian-0"))
        self.hosts.unready = set()
        self.settled(3)

    def update(self):
        """An update replaces a broken pod first, and stops there if the new pod does not become ready. The next update
        replaces all pods, one after the other."""
        self.act_as_job()
        self.hosts.fewest = 3
        # The rollout would otherwise begin with guardian-2.
        self.hosts.unready = {"guardian-0"}
        self.healthy(2)
        before = self.pods()
        try:
            self.rollout("broken", seconds=5)
        except Failure as failure:
            if "guardian-0 did not become ready" not in str(failure):
                raise
        else:
            raise Failure("the update succeeded although guardian-0 was not ready")
        within(20, "the update reaches guardian-0", lambda: self.annotation("guardian-0") == "broken")
        after = self.pods()
        if {name for name in before if after.get(name) != before[name]} != {"guardian-0"}:
            raise Failure("other nodes were stopped while guardian-0 was not ready")
        self.hosts.unready = set()
        self.rollout("corrected", seconds=60)
        if {self.annotation(name) for name in before} != {"corrected"}:
            raise Failure("not every pod is updated")
        self.settled(3)
        if self.hosts.fewest != 2:
            raise Failure(f"during an update, {self.hosts.fewest} nodes were ready at the lowest, instead of 2")

    def act_as_job(self):
        """Gives later commands the service account of the Job that updates the pods."""
        ACCOUNT.mkdir(parents=True)
        token = output("kubectl", "create", "token", "guardian-rollout", "--namespace", NAMESPACE)
        certificate = Path(self.cluster.work, "certificates", "apiserver.crt").read_text(encoding="ascii")
        for name, text in (("namespace", NAMESPACE), ("token", token), ("ca.crt", certificate)):
            (ACCOUNT / name).write_text(text, encoding="ascii")
        os.environ |= {"KUBERNETES_SERVICE_HOST": ADDRESS, "KUBERNETES_SERVICE_PORT": str(PORT)}

    def rollout(self, text, seconds):
        """Changes an annotation of the pods, then runs the command of the Job, which the simulated hosts cannot run."""
        before = self.pods()
        self.upgrade(f"podAnnotations.try={text}")
        within(20, "the controller has seen the update", self.observed)
        if self.pods() != before:
            raise Failure("the upgrade itself replaced pods")
        output(self.program, "rollout", "--name=guardian", f"--timeout={seconds}")

    def scale(self):
        before = self.pods()
        self.upgrade("replicas=5")
        self.settled(5)
        self.upgrade("replicas=3")
        within(20, "two pods end", lambda: len(self.pods()) == 3)
        if self.pods() != before:
            raise Failure("scaling replaced other pods")
        claims = self.cluster.call("GET", f"/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims")["items"]
        if len(claims) != 5:
            raise Failure(f"scaling down deleted volumes: {len(claims)} are left")

    def rights(self):
        """The Job may change its own Secrets and no others. The nodes have no rights."""
        for account, verb, what, expected in (
                ("guardian-pki", "patch", "secrets/guardian-ca", "yes"), ("guardian-pki", "create", "secrets", "yes"),
                ("guardian-pki", "get", "secrets/other", "no"), ("guardian-pki", "list", "secrets", "no"),
                ("guardian-rollout", "delete", "pods/guardian-0", "no"), ("guardian-rollout", "list", "pods", "no"),
                ("guardian", "get", "secrets/guardian-ca", "no"), ("guardian", "get", "pods", "no")):
            found = output("sh", "-c", f"kubectl auth can-i {verb} {what} --namespace {NAMESPACE} "
                                       f"--as=system:serviceaccount:{NAMESPACE}:{account} || true").strip()
            if found != expected:
                raise Failure(f"may {account} {verb} {what}? {found}")

    # --- Small helpers ---

    def pods(self, phase=None):
        """The ids of the nodes' pods by their names, optionally only those in one phase."""
        if self.hosts.error:
            raise SystemExit(f"the simulated hosts failed: {self.hosts.error}")
        found = self.cluster.call("GET", f"{PODS}?labelSelector=app.kubernetes.io/component%3Dserver")["items"]
        return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in found
                if phase in (None, pod["status"]["phase"])}

    def annotation(self, name):
        return self.cluster.call("GET", f"{PODS}/{name}")["metadata"]["annotations"].get("try")

    def budget(self):
        path = f"/apis/policy/v1/namespaces/{NAMESPACE}/poddisruptionbudgets/guardian"
        return self.cluster.call("GET", path)["status"]

    def healthy(self, number):
        """Waits until Kubernetes counts this number of ready pods."""
        within(10, f"{number} pods are ready", lambda: self.budget()["currentHealthy"] == number)

    def settled(self, number):
        """Waits until all pods are ready, and one of them may be evicted."""
        within(40, f"{number} pods are ready", lambda: self.budget()["currentHealthy"] == number
               and self.budget()["disruptionsAllowed"] == 1)

    def observed(self):
        found = self.cluster.call("GET", SET)
        return found["status"]["observedGeneration"] == found["metadata"]["generation"]

    def evict(self, name):
        self.cluster.call("POST", f"{PODS}/{name}/eviction", {
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})

    def replaced(self, name, action):
        """Waits until the action has replaced a pod with a new, running pod of the same name."""
        old = self.pods()[name]
        action()
        within(20, f"{name} is replaced", lambda: self.pods("Running").get(name, old) != old)

    def upgrade(self, value):
        output("helm", "upgrade", "guardian", str(CHART), "--namespace", NAMESPACE, "--reset-then-reuse-values",
               "--set", value)


def main():
    work, program, definitions = sys.argv[1:4]
    cluster = Cluster(work)
    try:
        Check(cluster, program, definitions).run()
    except Failure as failure:
        cluster.last_words()
        sys.exit(f"scripts/kubernetes: {failure}")


if __name__ == "__main__":
    main()
