"""The part of `configmaps.py` in which the agent is an instance, and real controllers roll its workloads out."""

import json
from typing import TYPE_CHECKING, Any

from agents import EVENTUALLY, NAMESPACE, Agent, Node, agent_outside, kubectl
from cluster import Failure, step, within
from programs import CRASHING, IMAGE

if TYPE_CHECKING:
    from configmaps import ConfigMapCheck

SECURITY = {"runAsNonRoot": True, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"}}


class Application:
    """Workloads that read the ConfigMap `name`, whose variable MODE is the config `NAME/mode`."""

    def __init__(self, check: ConfigMapCheck, name: str, workloads: dict[str, int]) -> None:
        """`workloads` has the number of pods of each."""
        self.check = check
        self.node = check.node
        self.name = name
        self.workloads = workloads

        self.node.change({f"{name}/mode": "first"})
        check.grant("", ["configmaps"], ["get", "create", "patch"], [name])
        agent_outside(self.node, self.target()).once(0)
        for workload, pods in workloads.items():
            self.create(workload, pods)

    def target(self) -> str:
        return f'name = "{self.name}"\nprefix = "{self.name}/"\nvariables = true\n'

    def create(self, workload: str, pods: int) -> None:
        kind, name = workload.split("/")
        container = {"name": name, "image": IMAGE, "securityContext": SECURITY,
                     "envFrom": [{"configMapRef": {"name": self.name}}]}
        spec: dict[str, Any] = {
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}},
        }
        if kind != "daemonset":
            spec["replicas"] = pods
        path = f"/apis/apps/v1/namespaces/{NAMESPACE}/{kind}s"
        self.check.call("POST", path, {"metadata": {"name": name}, "spec": spec})
        self.check.grant("apps", [f"{kind}s"], ["get", "patch"], [name])

    def agent(self, more: str = "") -> Agent:
        """`more` follows `[instance]`."""
        restart = json.dumps(list(self.workloads))
        settings = f'{self.target()}restart = {restart}\n[instance]\nid = "{self.name}"\n{more}'
        return agent_outside(self.node, settings, credential='api_key_file = "../key"')

    def roll_out(self, mode: str, guard_seconds: int = 0) -> int:
        plan = {"stages": [{"bake_seconds": 2}], "guard_seconds": guard_seconds}
        body = {"operations": Node.operations({f"{self.name}/mode": mode}), "plan": plan}
        number = int(self.node.call("POST", "changes", body)["id"])
        self.node.call("POST", f"changes/{number}/apply")
        return number

    def ends(self, number: int, state: str, *reasons: str) -> None:
        """Waits until a rollout ends, which must be in this state, and with these texts."""
        within(EVENTUALLY, "the rollout ends", lambda: self.node.call("GET", f"changes/{number}")["state"] != "rolling")
        request = self.node.call("GET", f"changes/{number}")
        text = json.dumps(request["rollout"])
        if request["state"] != state or not all(reason in text for reason in reasons):
            raise Failure(f"the request is {request['state']} instead of {state} with {reasons}: {text}")

    def reports(self, state: str, reason: str = "") -> None:
        """Waits until the instance has this health."""
        def fits() -> bool:
            health = self.node.call("GET", "environments/default/instances")["items"]
            health = [instance["health"] for instance in health if instance["id"] == self.name]
            if [own["state"] for own in health if reason in (own.get("reason") or "")] != [state]:
                raise Failure(f"its health is {health}")
            return True

        within(EVENTUALLY, f"the instance is {state}: {reason}", fits)

    def runs(self, mode: str) -> None:
        """Waits until the ConfigMap has this mode, all pods have started with it, and the instance is healthy."""
        self.check.has(self.name, {"MODE": mode})
        digest = self.check.config_map(self.name)["metadata"]["annotations"]["guardian/digest"]
        expected = [(digest, True)] * sum(self.workloads.values())
        within(EVENTUALLY, f"all pods run {mode}", lambda: [self.state_of(pod) for pod in self.pods()] == expected)
        self.reports("ok")

    def pods(self) -> list[dict[str, Any]]:
        return [pod for workload in self.workloads for pod in self.check.pods(workload.split("/")[1])]

    def state_of(self, pod: dict[str, Any]) -> tuple[str | None, bool]:
        """The digest of a pod, and whether it is ready."""
        digest = pod["metadata"].get("annotations", {}).get(f"{self.name}.configmap.guardian/digest")
        return digest, any(container["ready"] for container in pod["status"].get("containerStatuses", []))

    def pod_names(self) -> set[str]:
        return {pod["metadata"]["name"] for pod in self.pods()}


def check_workloads(check: ConfigMapCheck) -> None:
    kubectl("create", "role", "pods", "--verb=list", "--resource=pods")
    kubectl("create", "rolebinding", "pods", "--role=pods", f"--serviceaccount={NAMESPACE}:outside")
    check_deployment(check)
    check_other_kinds(check)


def check_deployment(check: ConfigMapCheck) -> None:
    application = Application(check, "cart", {"deployment/cart": 2})
    with application.agent() as agent:
        step("a harmless change stays, and restarts a Deployment once")
        application.runs("first")
        application.ends(application.roll_out("harmless"), "applied")
        application.runs("harmless")
        healthy = application.pod_names()

        step("a ConfigMap with which the Deployment crashes is undone, and its healthy pods stay")
        application.ends(application.roll_out("crash"), "aborted", "deployment/cart", "CrashLoopBackOff, exit status 1")
        application.runs("harmless")
        # After its creation: the agent's first start, the harmless change, the crash, and the way back.
        generations = check.generations(["deployment/cart"])
        if generations != [5] or application.pod_names() != healthy:
            raise Failure(f"the generation is {generations}, and the pods are {application.pod_names()}, not {healthy}")

        step("the guard undoes a change whose pods crash later")
        application.ends(application.roll_out("fragile", guard_seconds=600), "applied")
        kubectl("annotate", "pods", "--selector=app=cart", f"{CRASHING}=yes")
        application.runs("harmless")

        step("a change whose pods never become ready ends at the progress deadline")
        kubectl("patch", "deployment/cart", "--patch", json.dumps({"spec": {"progressDeadlineSeconds": 15}}))
        application.ends(application.roll_out("hang"), "aborted", "deployment/cart", "its progress deadline")
        application.runs("harmless")
        agent.stop()


def check_other_kinds(check: ConfigMapCheck) -> None:
    application = Application(check, "store", {"statefulset/store": 2, "daemonset/cache": 3})
    with application.agent() as agent:
        step("a StatefulSet and a DaemonSet keep a harmless change, and recover from a crash")
        application.runs("first")
        application.ends(application.roll_out("harmless"), "applied")
        application.runs("harmless")
        application.ends(application.roll_out("crash"), "aborted", "CrashLoopBackOff")
        application.runs("harmless")
        agent.stop()

    with application.agent("health_start_ms = 10000") as agent:
        step("a change that hangs ends at the agent's deadline, and the pod that blocks a StatefulSet is named")
        application.reports("ok")
        application.ends(application.roll_out("hang"), "aborted", "statefulset/store: not rolled out within 10 s")
        application.reports("failing", "the pod store-1 has other content, and is not ready")
        kubectl("delete", "pod", "store-1", "--wait=false")
        application.runs("harmless")
        agent.stop()
