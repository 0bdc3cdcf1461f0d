"""Checks what the chart renders for Argo CD, OpenShift, tainted hosts, and the services around the nodes.

chart_platforms.py HELM CHART
"""

import subprocess
import sys
from typing import Any

import yaml  # type: ignore[import-untyped]

HELM, CHART = sys.argv[1:]
Manifest = dict[str, Any]
# Before Kubernetes 1.37, the chart has all its Jobs.
TEMPLATE = [HELM, "template", "guardian", CHART, "--kube-version", "1.34.0"]
IDS = {"runAsUser", "runAsGroup", "fsGroup"}


def helm(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*TEMPLATE, *arguments], capture_output=True, text=True, check=False, timeout=60)


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        sys.exit(f"the chart: {what}: {found}, but expected {expected}")


def render(*arguments: str) -> list[Manifest]:
    rendered = helm(*arguments)
    if rendered.returncode != 0:
        sys.exit(f"the chart refuses {arguments}: {rendered.stderr}")
    return [manifest for manifest in yaml.safe_load_all(rendered.stdout) if manifest]


def named(manifests: list[Manifest], kind: str, name: str) -> Manifest:
    return next(one for one in manifests if (one["kind"], one["metadata"]["name"]) == (kind, name))


def pods(manifests: list[Manifest]) -> list[Manifest]:
    """The specs of the nodes, of the three Jobs, and of the test."""
    specs = [one.get("spec", {}) for one in manifests]
    specs = [spec.get("jobTemplate", {}).get("spec", spec) for spec in specs]
    specs = [spec.get("template", {}).get("spec", spec) for spec in specs]
    specs = [spec for spec in specs if "containers" in spec]
    expect("the number of pods", len(specs), 5)
    return specs


def source(pod: Manifest, container: Manifest, path: str) -> Manifest:
    """The volume that has a file of a container, without its name."""
    mount = next(mount for mount in container["volumeMounts"] if mount["mountPath"] == path.rpartition("/")[0])
    volume = next(volume for volume in pod["volumes"] if volume["name"] == mount["name"])
    return {key: value for key, value in volume.items() if key != "name"}


def check_argo_cd() -> None:
    manifests = render()
    job = named(manifests, "Job", "guardian-rollout")
    # A later phase or wave would wait for the StatefulSet to be healthy.
    expect("the phase of the rollout", job["metadata"]["annotations"].get("argocd.argoproj.io/hook"), "Sync")
    expect("sync waves", [one for one in manifests if "sync-wave" in str(one["metadata"])], [])
    expect("the deadline of the rollout", job["spec"].get("activeDeadlineSeconds"), 1800)
    expect("a second rendering", render(), manifests)
    expect("the advice", "set clusterFormed" in helm("--set", "initialMembers=5").stderr, expected=True)
    shrunk = named(render("--set", "initialMembers=5,clusterFormed=true,http.scheme=https"), "StatefulSet", "guardian")
    expect("replicas", shrunk["spec"]["replicas"], 3)


def check_scheme() -> None:
    def served(*arguments: str) -> tuple[str, bool]:
        """The scheme of the nodes, and whether they may serve plain HTTP."""
        node = named(render(*arguments), "StatefulSet", "guardian")["spec"]["template"]["spec"]["containers"][0]
        is_allowed = any(variable["name"] == "GUARDIAN__HTTP__ALLOW_PLAINTEXT" for variable in node["env"])
        return node["readinessProbe"]["httpGet"]["scheme"], is_allowed

    expect("a new release", served(), ("HTTPS", False))
    expect("an upgrade with HTTP", served("--is-upgrade", "--set", "http.scheme=http"), ("HTTP", True))
    expect("an upgrade with TLS", served("--is-upgrade", "--set", "http.tls.secretName=own"), ("HTTPS", False))
    for unchosen in ("--is-upgrade", "--set=clusterFormed=true", "--set=gateway.enabled=true"):
        expect(f"the question with {unchosen}", "Set http.scheme" in helm(unchosen).stderr, expected=True)
    # Argo CD renders an upgrade as an installation, so there the Job asks.
    for arguments, asks in (([], True), (["--set", "http.scheme=https"], False)):
        expect(f"the check of the Job with {arguments}", "--keep-scheme" in helm(*arguments).stdout, asks)


def check_openshift() -> None:
    api = ["--api-versions", "security.openshift.io/v1"]
    cases: list[tuple[list[str], set[str]]] = [
        ([], IDS),
        (api, set()),
        (["--set", "openShift=true"], set()),
        ([*api, "--set", "openShift=false"], IDS),
    ]
    for arguments, ids in cases:
        for pod in pods(render(*arguments)):
            expect(f"the ids with {arguments}", IDS & pod["securityContext"].keys(), ids)
            expect("runAsNonRoot", pod["securityContext"]["runAsNonRoot"], expected=True)


def check_services() -> None:
    manifests = render("--values", f"{CHART}/ci/platform.yaml")
    for pod in pods(manifests):
        expect("nodeSelector", pod.get("nodeSelector"), {"pool": "platform"})
        expect("tolerations", pod.get("tolerations"), [{"key": "dedicated", "operator": "Exists"}])
    node = named(manifests, "StatefulSet", "guardian")["spec"]["template"]["spec"]
    account = named(manifests, "ServiceAccount", node["serviceAccountName"])
    expect("the account's annotations", list(account["metadata"]["annotations"]), ["eks.amazonaws.com/role-arn"])
    for container in node["initContainers"] + node["containers"]:
        variables = {variable["name"]: variable.get("value") for variable in container["env"]}
        ca = {"name": "database-ca", "items": [{"key": "bundle.pem", "path": "ca.crt"}]}
        expect("the CA", source(node, container, variables["PGSSLROOTCERT"]), {"configMap": ca})
        # A node refuses a secret that other users may read.
        secret = {"secret": {"secretName": "guardian-providers", "defaultMode": 0o440}}
        expect("the client secret", source(node, container, "/etc/guardian/providers/corp"), secret)
        extra = source(node, container, variables["SSL_CERT_FILE"])
        expect("the extra volume", extra, {"configMap": {"name": "corporate-ca"}})
        expect("envFrom", container["envFrom"], [{"secretRef": {"name": "bucket"}}])
    annotations = named(manifests, "Ingress", "guardian")["metadata"]["annotations"]
    expect("the body size", annotations["nginx.ingress.kubernetes.io/proxy-body-size"], "256m")
    expect("the protocol of the pods", annotations["nginx.ingress.kubernetes.io/backend-protocol"], "HTTPS")

    node = pods(render("--set", "identity.database.ca.secretName=ca"))[0]
    ca = {"secretName": "ca", "items": [{"key": "ca.crt", "path": "ca.crt"}]}
    expect("the CA", source(node, node["containers"][0], "/etc/guardian/database-ca/ca.crt"), {"secret": ca})
    both = helm("--set", "identity.database.ca.secretName=a,identity.database.ca.configMapName=b")
    expect("a refusal of two CAs", "not both" in both.stderr, expected=True)


check_argo_cd()
check_scheme()
check_openshift()
check_services()
