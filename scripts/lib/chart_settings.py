"""Checks that the chart never ignores an entry of `settings`: it reaches the nodes, or the chart fails and says why.

chart_settings.py HELM CHART

The settings that the chart sets itself are read from its output, so a new one is checked too.
"""

import json
import re
import subprocess
import sys
import tomllib
from typing import Any

HELM, CHART = sys.argv[1:]
# Turns on everything for which the chart has its own settings.
EVERYTHING: dict[str, Any] = {
    "backup": {"bucket": "s3://backups/prod", "keySecret": "key"},
    "http": {"tls": {"secretName": "tls"}},
    "identity": {"database": {"secretName": "database"}},
}
# Settings for which the chart has no value.
FIXED = {"node.api_url", "node.peer_addr", "peer.listen"}


def render(values: dict[str, Any]) -> subprocess.CompletedProcess[str]:
    command = [HELM, "template", "guardian", CHART, "--skip-tests", "--values", "-"]
    return subprocess.run(command, input=json.dumps(values), capture_output=True, text=True, check=False, timeout=60)


def flatten(table: dict[str, Any], prefix: str = "") -> dict[str, Any]:
    found: dict[str, Any] = {}
    for key, value in table.items():
        found |= flatten(value, f"{prefix}{key}.") if isinstance(value, dict) else {prefix + key: value}
    return found


def effective(values: dict[str, Any]) -> dict[str, Any]:
    """The settings of a node by their dotted names. One that a variable sets has the value None."""
    rendered = render(values)
    file = re.search(r"^  guardian\.toml: \|\n((?: {4}.*\n|\n)*)", rendered.stdout, re.MULTILINE)
    if not file:
        sys.exit(f"the chart has no settings with {values}: {rendered.stderr}")
    variables = re.findall(r"- name: GUARDIAN__(\w+)", rendered.stdout)
    return flatten(tomllib.loads(file[1])) | {name.lower().replace("__", "."): None for name in variables}


def expect_refusal(values: dict[str, Any], pattern: str) -> None:
    rendered = render(values)
    if rendered.returncode == 0 or not re.search(pattern, rendered.stderr):
        sys.exit(f"the chart must refuse {values} with `{pattern}`: {rendered.stderr}")


def expect_setting(values: dict[str, Any], name: str, value: object) -> None:
    found = effective(values).get(name)
    if found != value:
        sys.exit(f"with {values}, {name} is {found}, not {value}")


# This one is only a default, so a value of the user must win.
expect_setting({"settings": {"limits": {"cluster_wide": False}}}, "limits.cluster_wide", False)
for own in sorted(effective(EVERYTHING).keys() - {"limits.cluster_wide"}):
    section, _, setting = own.rpartition(".")
    advice = "remove it" if own in FIXED else "set .* instead"
    expect_refusal(EVERYTHING | {"settings": {section: {setting: 30}}}, f"settings.{own} would be ignored.*: {advice}")

BUCKET = {"bucket": "s3://backups/prod"}
KEEP = {"backup": {"keep": 30}}
OWN_FOLDER = {"backup": {"dir": "/backups", "keep": 30}}
expect_refusal({"backup": BUCKET, "settings": KEEP}, "set backup.keep instead")
expect_refusal({"settings": KEEP, "extraEnv": [{"name": "GUARDIAN__BACKUP__KEEP", "value": "3"}]}, "extraEnv sets")
expect_refusal({"extraSettings": '[node]\ndata_dir = "/data"\n'}, r"\[node\] in extraSettings")
expect_refusal({"backup": {"keySecret": "key"}, "settings": OWN_FOLDER}, "would not encrypt")
expect_setting({"backup": BUCKET | {"keep": 30}, "settings": KEEP}, "backup.keep", 30)
expect_setting({"settings": OWN_FOLDER}, "backup.keep", 30)
expect_setting(EVERYTHING | {"settings": {"http.tls": {"min_version": "1.3"}}}, "http.tls.min_version", "1.3")
expect_setting({"settings": {"storage": {"cache_bytes": 2**40}}}, "storage.cache_bytes", 2**40)
