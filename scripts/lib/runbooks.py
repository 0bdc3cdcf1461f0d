"""Keeps docs/alerts.md and the links to it in agreement with the alert rules, for scripts/manifests.

update                    writes each alert's severity and `for` time below its heading
check HELM CHART FOLDER   compares them, and tries both ways to add `runbook_url`; leaves the rules in FOLDER
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

PAGE = Path("docs/alerts.md")
RULES = Path("deploy/prometheus/rules.yaml")
# The example in the page.
BASE = "https://docs.example.com/guardian"


def alerts(rules: Any) -> list[Any]:
    return [rule for group in rules["groups"] for rule in group["rules"] if "alert" in rule]


def page_with_severities() -> str:
    severities: dict[str, list[str]] = {}
    for alert in alerts(yaml.safe_load(RULES.read_text())):
        wait = f"after {alert['for']}" if "for" in alert else "at once"
        severities.setdefault(alert["alert"], []).append(f"{alert['labels']['severity']} {wait}")
    text = re.sub(r"^\*\*Severity\*\*: .*\n\n", "", PAGE.read_text(), flags=re.M)
    for name, found in severities.items():
        heading = f"\n## {name}\n\n"
        if heading not in text:
            sys.exit(f"{PAGE} has no section for {name}")
        text = text.replace(heading, f"{heading}**Severity**: {', or '.join(found)}\n\n")
    return text


def chart_rules(helm: str, chart: str, base: str) -> Any:
    values = f"serviceMonitor.enabled=true,prometheusRule.enabled=true,prometheusRule.runbookBaseUrl={base}"
    command = [helm, "template", "guardian", chart, "--show-only", "templates/alerts.yaml", "--set", values]
    done = subprocess.run(command, text=True, capture_output=True)
    if done.returncode != 0:
        sys.exit(done.stderr)
    return yaml.safe_load(done.stdout)["spec"]


def check_links(helm: str, chart: str, folder: Path) -> None:
    expected = yaml.safe_load(RULES.read_text())
    if chart_rules(helm, chart, "") != expected:
        sys.exit(f"without runbookBaseUrl, the chart's rules must equal {RULES}")
    for alert in alerts(expected):
        alert["annotations"]["runbook_url"] = f"{BASE}/docs/alerts.html#{alert['alert'].lower()}"
    for base in (BASE, f"{BASE}/"):
        rendered = chart_rules(helm, chart, base)
        if rendered != expected:
            sys.exit(f"runbookBaseUrl={base} must add runbook_url to every alert, and change nothing else")
    (folder / "chart-rules.yaml").write_text(yaml.safe_dump(rendered))

    command = re.search(r"^```sh\n(sed .*?)^```", PAGE.read_text(), re.M | re.S)
    if not command:
        sys.exit(f"{PAGE} has no sed command that adds runbook_url")
    shutil.copy(RULES, folder)
    result = folder / "guardian-rules.yaml"
    result.unlink(missing_ok=True)
    subprocess.run(["sh", "-ec", command[1]], cwd=folder, check=True)
    if yaml.safe_load(result.read_text()) != expected:
        sys.exit(f"the sed command in {PAGE} must add runbook_url to every alert, and change nothing else")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["update"]:
            PAGE.write_text(page_with_severities())
        case ["check", program, source, destination]:
            if PAGE.read_text() != page_with_severities():
                sys.exit(f"the severities in {PAGE} differ from {RULES}: run scripts/manifests --update")
            check_links(program, source, Path(destination))
        case _:
            sys.exit(__doc__)
