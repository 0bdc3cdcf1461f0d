"""Checks the agent's ConfigMaps with a real control plane and simulated hosts. See `scripts/kubernetes configmaps`.

configmaps.py WORK GUARDIAN: an empty folder, and the program under test
"""

import json
import os
import re
import signal
import sys
from pathlib import Path

from agents import EVENTUALLY, NAMESPACE, PROJECT, Node, agent_of_pod, agent_outside, kubectl
from cluster import ACCOUNT, STRICT, Cluster, Failure, output, step, within
from hosts import SimulatedHosts
from workloads import SECURITY, check_workloads

PAGE = Path("docs/configmaps.md")
CORE = f"/api/v1/namespaces/{NAMESPACE}"
APPS = f"/apis/apps/v1/namespaces/{NAMESPACE}"
MERGE = "application/merge-patch+json"
# The workloads, with the numbers of their pods.
WORKLOADS = {"deployment/web": 1, "deployment/api": 1, "statefulset/db": 1, "daemonset/logs": 3}
RESTARTED = ["deployment/api", "statefulset/db", "daemonset/logs"]


def expect(what, found, expected):
    if found != expected:
        raise Failure(f"{what}: {found!r:.500} instead of {expected!r:.500}")


def target(name, more=""):
    """The settings of a ConfigMap with the raw configs `NAME/*`."""
    return f'name = "{name}"\nprefix = "{name}/"\nformat = "raw"\n{more}'


class ConfigMapCheck:
    """One run of all checks, on a control plane that runs."""

    def __init__(self, cluster, program):
        self.cluster, self.program, self.call = cluster, program, cluster.call
        self.node = Node(cluster, program)
        self.work = Path(cluster.work)

    def run(self):
        self.prepare()
        for check in (self.documented, self.restarts, self.argo, self.other_managers, self.content, self.credentials,
                      self.frozen_api_server, self.two_agents, self.rollout, self.instance,
                      self.empty_prefix_and_outage):
            step(check.__doc__)
            check()

    def prepare(self):
        # The agent's pod runs as another user.
        os.umask(0o022)
        self.node.start()
        self.node.call("POST", "/api/v1/projects", {"name": PROJECT})
        permissions = ["config:document:read", "fleet:instance:report"]
        key = self.node.call("POST", "api-keys", {"name": "agent", "permissions": permissions})["key"]
        self.cluster.write(self.work / "key", key)
        reader = self.node.call("POST", "api-keys", {"name": "reader", "permissions": permissions[:1]})["key"]
        self.cluster.write(self.work / "reader", reader)
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": STRICT}})
        within(EVENTUALLY, "the namespace is ready", lambda: self.call("GET", f"{CORE}/serviceaccounts/default"))
        for workload in WORKLOADS:
            kind, name = workload.split("/")
            self.call("POST", f"{APPS}/{kind}s", {"metadata": {"name": name}, "spec": {
                "selector": {"matchLabels": {"app": name}},
                "template": {"metadata": {"labels": {"app": name}}, "spec": {
                    "containers": [{"name": name, "image": name, "securityContext": SECURITY}]}}}})
        self.call("POST", f"{CORE}/serviceaccounts", {"metadata": {"name": "outside"}})
        self.cluster.write(self.work / "token", kubectl("create", "token", "outside"))
        self.grant("", ["configmaps"], ["get", "create", "patch"],
                   ["restarts", "argo", "shared", "content", "frozen", "two", "rollout", "empty"])

    def documented(self):
        """the manifests of the documentation work, with no other rights"""
        manifests = re.search(r"```yaml\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL)[1]
        # The node of this test has no TLS.
        manifests = re.sub(r" *ca_file = .*\n", "", manifests.replace("https://guardian.", "http://guardian."))
        kubectl("create", "secret", "generic", "guardian-agent", f"--from-file=key={self.work}/key")
        kubectl("apply", "--validate=strict", "--warnings-as-errors", "-f", "-", text=manifests)
        pod = within(EVENTUALLY, "the agent has a pod", lambda: self.pods("guardian-agent"))[0]
        self.node.change({"web/app": {"port": 80}, "web/db/main": {"pool": 4}, "other": 1})
        with agent_of_pod(self.cluster, self.program, pod) as agent:
            agent.reaches("web", "applied")
            expect("the data", self.data("web"), {"app.yaml": "port: 80\n", "db_main.yaml": "pool: 4\n"})
            expect("the probes", [agent.get("/livez"), agent.get("/readyz")], ["ok\n", "ok\n"])
            self.pods_have("web", ["deployment/web"])
            agent.reaches("web", "applied", revision=self.node.change({"web/app": {"port": 81}, "web/db/main": None}))
            expect("the data", self.data("web"), {"app.yaml": "port: 81\n"})
            self.pods_have("web", ["deployment/web"])
            (ACCOUNT / "token").write_text("expired", encoding="ascii")
            agent.process.send_signal(signal.SIGHUP)
            agent.reaches("web", "unauthorized", "401")
            (ACCOUNT / "token").write_text(kubectl("create", "token", "guardian-agent"), encoding="ascii")
            agent.reaches("web", "applied")
            within(EVENTUALLY, "the agent is a healthy instance", lambda: [
                instance["health"]["state"]
                for instance in self.node.call("GET", "environments/default/instances")["items"]] == ["ok"])
            agent.stop()
        expect("the generations", self.generations(["deployment/web"]), [3])
        for verb, what in (("create", "configmaps"), ("patch", "configmaps/guardian-agent"), ("list", "configmaps"),
                           ("delete", "configmaps/web"), ("patch", "deployments/api"), ("get", "secrets")):
            found = output("sh", "-c", f"kubectl auth can-i {verb} {what} --namespace {NAMESPACE} "
                                       f"--as=system:serviceaccount:{NAMESPACE}:guardian-agent || true")
            expect(f"may the agent {verb} {what}", found.strip(), "no")

    def restarts(self):
        """a change restarts each workload once, even if the agent is killed between the two steps"""
        settings = target("restarts", f"restart = {json.dumps(RESTARTED)}")
        self.node.change({"restarts/a": "1"})
        with agent_outside(self.node, settings) as agent:
            agent.reaches("restarts", "reload_failed", 'cannot get resource "daemonsets"')
        expect("the data", self.data("restarts"), {"a": "1"})
        expect("the generations", self.generations(), [1, 1, 1])
        self.grant("apps", ["deployments", "statefulsets", "daemonsets"], ["get", "patch"],
                   ["api", "db", "logs", "missing"])
        # The next agent cannot write the newest content, and still owes the restart for the content before it.
        self.node.change({"restarts/a": 2})
        with agent_outside(self.node, settings) as agent:
            agent.reaches("restarts", "rejected", "restarts/a: only a string")
            self.pods_have("restarts", RESTARTED)
            agent.reaches("restarts", "applied", revision=self.node.change({"restarts/a": "2"}))
            self.pods_have("restarts", RESTARTED)
            expect("the generations", self.generations(), [3, 3, 3])
            self.call("DELETE", f"{CORE}/configmaps/restarts")
            self.has("restarts", {"a": "2"})
        version = self.config_map("restarts")["metadata"]["resourceVersion"]
        self.node.change({"restarts/a": "3"})
        self.node.change({"restarts/a": "2"})
        agent_outside(self.node, settings).once(0)
        expect("the version", self.config_map("restarts")["metadata"]["resourceVersion"], version)
        expect("the generations", self.generations(), [3, 3, 3])
        self.node.change({"restarts/a": "4"})
        log = agent_outside(self.node, target("restarts", 'restart = ["deployment/missing", "Deployment/api"]')).once(1)
        expect(log, '"missing" not found' in log, True)
        expect("the generations", self.generations(), [4, 3, 3])

    def argo(self):
        """a Rollout of Argo gets the annotation, unless its pod template is that of a Deployment"""
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        self.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": "rollouts.argoproj.io"},
            "spec": {"group": "argoproj.io", "scope": "Namespaced", "names": {"kind": "Rollout", "plural": "rollouts"},
                     "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}]}})
        rollouts = f"/apis/argoproj.io/v1alpha1/namespaces/{NAMESPACE}/rollouts"
        within(EVENTUALLY, "the kind is served", lambda: self.call("GET", rollouts))
        specs = {"own": {"template": {"spec": {"containers": [{"name": "web", "image": "web"}]}}},
                 "refers": {"workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "api"}}}
        self.grant("argoproj.io", ["rollouts"], ["get", "patch"], list(specs))
        for name, spec in specs.items():
            self.call("POST", rollouts, {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout",
                                         "metadata": {"name": name}, "spec": spec})
        self.node.change({"argo/a": "1"})
        with agent_outside(self.node, target("argo", 'restart = ["rollout/own", "rollout/refers"]')) as agent:
            agent.reaches("argo", "reload_failed", "rollout/refers has a workloadRef")
        agent_outside(self.node, target("argo", 'restart = ["rollout/own"]')).once(0)
        own, refers = (self.call("GET", f"{rollouts}/{name}") for name in specs)
        expect("the generations", [one["metadata"]["generation"] for one in (own, refers)], [2, 1])
        annotations = own["spec"]["template"].pop("metadata")["annotations"]
        expect("the annotations", list(annotations), ["argo.configmap.guardian/digest"])
        expect("the rest", own["spec"], specs["own"])

    def other_managers(self):
        """edits are repaired, the keys of other managers stay, and a conflict needs force"""
        kubectl("create", "configmap", "shared", "--from-literal=theirs=x", "--from-literal=a=x")
        self.node.change({"shared/a": "1", "shared/b": "2"})
        log = agent_outside(self.node, target("shared")).once(1)
        expect(log, all(part in log for part in ('"kubectl-create"', ".data.a", "`force = true`")), True)
        expect("the data", self.data("shared"), {"theirs": "x", "a": "x"})
        agent_outside(self.node, target("shared", "force = true")).once(0)
        # This edit is made while no agent runs, and is followed by a change.
        self.call("PATCH", f"{CORE}/configmaps/shared", {"data": {"a": "edited"}}, MERGE)
        self.node.change({"shared/b": None, "shared/c": "3"})
        with agent_outside(self.node, target("shared")) as agent:
            agent.reaches("shared", "applied")
            expect("the data", self.data("shared"), {"theirs": "x", "a": "1", "c": "3"})
            self.call("PATCH", f"{CORE}/configmaps/shared", {"data": {"a": "edited", "c": None}}, MERGE)
            within(EVENTUALLY, "the repair is counted", lambda: agent.metric("target_repairs_total") == 1)
            expect("the data", self.data("shared"), {"theirs": "x", "a": "1", "c": "3"})
            self.apply_as_other("shared", {"a": "taken"})
            agent.reaches("shared", "rejected", 'conflict with "other"')
            expect("the data", self.data("shared"), {"theirs": "x", "a": "taken", "c": "3"})
            self.apply_as_other("shared", {})
            self.has("shared", {"theirs": "x", "a": "1", "c": "3"})

    def content(self):
        """every text arrives unchanged, up to 1 MiB; refused content leaves the old one, which is still repaired"""
        odd = "".join(map(chr, [*range(0x180), 0x2028, 0x20, 0x2029, 0xfeff, 0xfffd, 0xfffe, 0xffff, 0x1f600]))
        texts = {"odd": odd, "no": "", "1.0": " a: [\n# b\n", "k" * 240: "null"}
        texts["large"] = "x" * (512 * 1024)
        texts["rest"] = "y" * (1024 * 1024 - sum(len(text.encode()) for text in texts.values()))
        for key, text in texts.items():
            self.node.change({f"content/{key}": text})
        with agent_outside(self.node, target("content", 'check = ["test", "!", "-e", "{path}/bad"]')) as agent:
            agent.reaches("content", "applied")
            expect("the data", self.data("content"), texts)
            self.node.change({"content/z": "z"})
            agent.reaches("content", "rejected", "1048577 bytes; a ConfigMap holds at most 1 MiB")
            self.call("DELETE", f"{CORE}/configmaps/content")
            self.has("content", texts)
            self.node.change({f"content/{key}": None for key in texts})
            self.has("content", {"z": "z"})
            self.node.change({"content/bad": ""})
            agent.reaches("content", "rejected", "the check failed")
            self.node.change({"content/bad": None, "content/z": "new"})
            self.has("content", {"z": "new"})
            self.call("PATCH", f"{CORE}/configmaps/content", {"immutable": True}, MERGE)
            self.node.change({"content/z": "newer"})
            agent.reaches("content", "rejected", "immutable")

    def credentials(self):
        """a wrong CA and a missing right are named, and retried"""
        self.node.change({"rights/db": {"host": "a", "port": 1}})
        authority = self.work / "certificates" / "apiserver.crt"
        agent = agent_outside(self.node, 'name = "rights"\nprefix = "rights/"\nvariables = true')
        settings, own = Path(agent.command[-1]), agent.log.with_name("ca.pem")
        settings.write_text(settings.read_text("utf-8").replace("../certificates/apiserver.crt", own.name), "utf-8")
        output("openssl", "req", "-x509", "-key", f"{self.work}/accounts.pem", "-subj", "/CN=other", "-out", str(own))
        with agent:
            agent.reaches("rights", "rejected", "certificate")
            own.write_bytes(authority.read_bytes())
            agent.reaches("rights", "unauthorized", 'cannot get resource "configmaps"')
            self.grant("", ["configmaps"], ["get", "patch"], ["rights"])
            agent.reaches("rights", "unauthorized", "cannot create resource")
            self.grant("", ["configmaps"], ["create"], ["rights"])
            self.has("rights", {"DB_HOST": "a", "DB_PORT": "1"})

    def frozen_api_server(self):
        """an API server that does not answer delays no file"""
        self.node.change({"frozen/a": "1"})
        settings = target("frozen", '[[file]]\nkey = "frozen/a"\npath = "a.json"')
        with agent_outside(self.node, settings, timeout_ms=2000) as agent:
            agent.reaches("frozen", "applied")
            self.cluster.processes["apiserver"].send_signal(signal.SIGSTOP)
            try:
                self.node.change({"frozen/a": "2"})
                within(EVENTUALLY, "the file", lambda: agent.log.with_name("a.json").read_text("utf-8") == "2")
                agent.reaches("frozen", "rejected", "timed out")
            finally:
                self.cluster.processes["apiserver"].send_signal(signal.SIGCONT)
            self.has("frozen", {"a": "2"})

    def two_agents(self):
        """two agents do not undo each other's writes"""
        self.node.change({"two/a": "1", "second/b": "2"})
        lagging = agent_outside(self.node, target("two"))
        lagging.once(0)
        self.node.change({"two/a": "later"})
        agent_outside(self.node, target("two")).once(0)
        # No node listens on this port, so the first agent has only its stored state.
        settings = Path(lagging.command[-1])
        settings.write_text(settings.read_text("utf-8").replace("127.0.0.1:8080", "127.0.0.1:8079"), "utf-8")
        with lagging:
            lagging.reaches("two", "pending", "it has the later revision")
        expect("the data", self.data("two"), {"a": "later"})
        with agent_outside(self.node, target("two")) as first:
            first.reaches("two", "applied")
            agent_outside(self.node, target("two").replace("two/", "second/")).once(0)
            first.reaches("two", "rejected", "another agent has taken it over")
            expect("the data", self.data("two"), {"b": "2"})

    def rollout(self):
        """an agent whose trust rule may not report gets no candidate"""
        keys = self.cluster.write(self.work / "keys.json", json.dumps(self.call("GET", "/openid/v1/jwks")))
        output("env", f"GUARDIAN_CONFIG={self.node.folder}/config.toml", self.program, "trust-rule", "create", "pods",
               "--project", PROJECT, "--issuer", "https://kubernetes.default.svc", "--keys", str(keys),
               "--claim", f"/kubernetes.io/namespace={NAMESPACE}", "--permission", "config:document:read")
        self.cluster.write(self.work / "identity", kubectl("create", "token", "outside", "--audience=guardian"))
        enrolment = '[enrolment]\ntrust_rule = "pods"\ntoken_file = "../identity"'
        self.node.change({"rollout/a": "stable"})
        with agent_outside(self.node, target("rollout"), credential=enrolment) as agent:
            agent.reaches("rollout", "applied")
            request = self.node.call("POST", "changes", {"operations": Node.operations({"rollout/a": "candidate"}),
                                                         "plan": {"stages": [{"bake_seconds": 0, "manual": True}]}})
            self.node.call("POST", f"changes/{request['id']}/apply")
            agent.reaches("rollout", "applied", revision=self.node.change({"rollout/b": "later"}))
            expect("the data", self.data("rollout"), {"a": "stable", "b": "later"})
            fleet = self.node.call("GET", "environments/default/instances")
            expect("the fleet", (fleet["items"], fleet["silent_watchers"] > 0), ([], True))

    def instance(self) -> None:
        """if the agent may report, its workloads test a change"""
        check_workloads(self)

    def empty_prefix_and_outage(self):
        """neither an empty prefix nor an outage of Guardian empties a ConfigMap"""
        self.node.change({"empty/a": "1"})
        with agent_outside(self.node, target("empty")) as agent:
            agent.reaches("empty", "applied")
            self.node.change({"empty/a": None})
            agent.reaches("empty", "pending", "see allow_empty")
        log = agent_outside(self.node, target("empty")).once(1)
        expect(log, "there is no config empty/*" in log, True)
        expect("the data", self.data("empty"), {"a": "1"})
        emptying = target("empty", "allow_empty = true")
        agent_outside(self.node, emptying).once(0)
        expect("the data", self.data("empty"), {})
        self.node.change({"empty/a": "2"})
        agent_outside(self.node, emptying).once(0)
        self.node.stop()
        with agent_outside(self.node, emptying) as agent:
            # The agent logs its first state after it has read the ConfigMap.
            agent.reaches("empty", "pending")
            expect("the metric of the outage", agent.metric("environment_failing"), 1)
            expect("the data", self.data("empty"), {"a": "2"})
            self.call("DELETE", f"{CORE}/configmaps/empty")
            self.has("empty", {"a": "2"})

    # --- Small helpers ---

    def grant(self, group, resources, verbs, names):
        """Gives the service account `outside` more rights, and waits until they apply."""
        roles = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{NAMESPACE}"
        role = self.call("POST", f"{roles}/roles", {"metadata": {"generateName": "outside-"}, "rules": [
            {"apiGroups": [group], "resources": resources, "verbs": verbs, "resourceNames": names}]})
        name = role["metadata"]["name"]
        self.call("POST", f"{roles}/rolebindings", {
            "metadata": {"name": name}, "roleRef": {"kind": "Role", "name": name},
            "subjects": [{"kind": "ServiceAccount", "name": "outside"}]})
        review = {"spec": {"user": f"system:serviceaccount:{NAMESPACE}:outside", "resourceAttributes": {
            "namespace": NAMESPACE, "group": group, "resource": resources[0], "verb": verbs[0], "name": names[0]}}}
        within(EVENTUALLY, "the rights apply", lambda: self.call(
            "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"])

    def apply_as_other(self, name, data):
        self.call("PATCH", f"{CORE}/configmaps/{name}?fieldManager=other&force=true",
                  {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data},
                  "application/apply-patch+yaml")

    def config_map(self, name):
        return self.call("GET", f"{CORE}/configmaps/{name}")

    def data(self, name):
        return self.config_map(name).get("data", {})

    def has(self, name, data):
        within(EVENTUALLY, f"{name} has {data!r:.200}", lambda: self.data(name) == data)

    def generations(self, workloads=RESTARTED):
        """Each restart raises the generation of a workload by one."""
        return [self.call("GET", f"{APPS}/{one.replace('/', 's/')}")["metadata"]["generation"] for one in workloads]

    def pods(self, app):
        return self.call("GET", f"{CORE}/pods?labelSelector=app%3D{app}")["items"]

    def pods_have(self, name, workloads):
        """Waits until the controllers have replaced all pods by pods with the digest of a ConfigMap."""
        digest = self.config_map(name)["metadata"]["annotations"]["guardian/digest"]
        for workload in workloads:
            within(EVENTUALLY, f"the pods of {workload} are replaced", lambda workload=workload: [
                pod["metadata"].get("annotations", {}).get(f"{name}.configmap.guardian/digest")
                for pod in self.pods(workload.split("/")[1])] == [digest] * WORKLOADS[workload])


def main():
    work, program = sys.argv[1:3]
    cluster = Cluster(work)
    try:
        step("the control plane")
        cluster.start()
        SimulatedHosts(cluster).start()
        ConfigMapCheck(cluster, program).run()
        step("everything holds")
    except Failure as failure:
        cluster.last_words()
        sys.exit(f"scripts/kubernetes: {failure}")


if __name__ == "__main__":
    main()
