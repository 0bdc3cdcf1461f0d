"""Compares manifests of Kubernetes, or validates them.

manifests.py equal FILE FILE
manifests.py validate VERSION FILE...
"""

import sys

import kubernetes_validate
import yaml

# API groups that are not validated, because their schemas are not part of Kubernetes.
FOREIGN = ("cert-manager.io/", "monitoring.coreos.com/", "gateway.networking.k8s.io/")


def documents(path):
    with open(path, encoding="utf-8") as file:
        found = [document for document in yaml.safe_load_all(file) if document]
    return {(one["kind"], one["metadata"]["name"]): one for one in found}


def equal(one, other):
    one, other = documents(one), documents(other)
    return [f"{kind} {name} differs" for kind, name in sorted(one.keys() | other.keys())
            if one.get((kind, name)) != other.get((kind, name))]


def validate(version, *paths):
    faults = []
    for path in paths:
        found = documents(path)
        if not found:
            faults.append(f"{path} is empty")
        for (kind, name), document in found.items():
            if document["apiVersion"].startswith(FOREIGN):
                continue
            try:
                kubernetes_validate.validate(document, version, strict=True)
            except kubernetes_validate.ValidationError as error:
                faults.append(f"{path}: {kind} {name}: {'.'.join(map(str, error.path))}: {error.message}")
    return faults


faults = {"equal": equal, "validate": validate}[sys.argv[1]](*sys.argv[2:])
for fault in faults:
    print(f"manifests: {fault}", file=sys.stderr)
sys.exit(bool(faults))
