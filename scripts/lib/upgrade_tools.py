"""The command line and the provider of the previous release, which do their daily work throughout scripts/upgrade."""
import json
import os
import shutil
import subprocess
from pathlib import Path

from cluster import Cluster
from nodes import Node, wait_until
from programs import HOME, ROOT
from upgrade_agents import Fleet

COMMAND_WITHIN_S = 180
# The example of that release has a protected prod, so the config that changes is in staging.
MODULE = """
terraform {
  required_providers {
    guardian = { source = "guardian.example/guardian/guardian" }
  }
}

variable "round" { type = number }

module "team" {
  source        = "./team"
  name          = "provider"
  database_host = "db.example.org"
}

resource "guardian_config" "round" {
  project     = "provider"
  environment = "staging"
  key         = "round"
  content     = jsonencode(var.round)
  depends_on  = [module.team]
}
"""


class Tool:
    """A program with a folder of its own. It writes to the project that has its name."""

    def __init__(self, program: Path, name: str) -> None:
        self.program, self.name, self.folder = program, name, HOME / name
        self.variables = {"PATH": os.environ["PATH"], "HOME": str(self.folder)}
        self.rounds = 0
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)

    def connect(self, cluster: Cluster, node: Node) -> None:
        self.variables |= {"GUARDIAN_SERVER": node.url, "GUARDIAN_TOKEN": cluster.key}

    def run(self, *arguments: str, prints: str = "") -> str:
        """Ends the script unless the command succeeds, and its output contains `prints`."""
        done = subprocess.run([self.program, *arguments], cwd=self.folder, env=self.variables, capture_output=True,
                              stdin=subprocess.DEVNULL, text=True, timeout=COMMAND_WITHIN_S)
        if done.returncode != 0 or prints not in done.stdout:
            raise SystemExit(f"{self.name}: {' '.join(arguments)} must succeed and print {prints!r}, but has the "
                             f"status {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def expect(self, cluster: Cluster, environment: str, key: str, content: object) -> None:
        path = f"/api/v1/projects/{self.name}/environments/{environment}/configs/{key}"
        if (found := cluster.expect(200, "GET", path)["content"]) != content:
            raise SystemExit(f"{self.name}: {key} is {found}, expected {content}")


class CommandLine(Tool):
    """Each round has an environment of its own. It also looks at the running rollout of a fleet."""

    def __init__(self, program: Path, fleet: Fleet) -> None:
        super().__init__(program, "command-line")
        self.fleet = fleet

    def work(self, cluster: Cluster, node: Node) -> None:
        self.connect(cluster, node)
        if self.rounds == 0:
            self.run("project", "create", self.name)
        self.rounds += 1
        environment = f"round-{self.rounds}"
        self.variables |= {"GUARDIAN_PROJECT": self.name, "GUARDIAN_ENVIRONMENT": environment}
        self.run("env", "create", environment)

        self.run("set", "web", '{"max": 1}')
        self.run("set", "web", "--merge", '{"max": 2}', "-m", "raised")
        self.run("get", "web", "--pointer", "/max", prints="2")
        self.run("history", "web", prints="raised")
        self.run("diff", "web", prints='+  "max": 2')
        self.run("rollback", "web", "1")
        self.expect(cluster, environment, "web", {"max": 1})

        self.run("flag", "set", "cart", "--on")
        self.run("flag", "kill", "cart")
        self.run("flag", "list", prints="killed")
        key = self.run("api-key", "create", environment, "-o", "raw").strip()
        flag = node.call(key, "GET", f"/api/v1/projects/{self.name}/environments/{environment}/configs/cart")
        if flag.status != 200 or flag.json()["content"]["targeting"]["if"][:2] != ["killed", "off"]:
            raise SystemExit(f"{self.name}: the new API key must read a killed flag, but gets {flag}")

        self.run("pull", "-f", environment)
        (self.folder / environment / environment / "web.json").write_text('{"max": 3}')
        self.run("apply", "-f", environment, "--yes")
        self.expect(cluster, environment, "web", {"max": 3})

        request = json.loads(self.run("set", "web", '{"max": 4}', "--propose", "-o", "json"))
        self.run("change", "apply", str(request["id"]))
        self.expect(cluster, environment, "web", {"max": 4})

        rollout, project = self.fleet.change.removeprefix("/changes/"), self.fleet.project
        self.run("rollout", "show", rollout, "-p", project, "-e", "default", prints=f"{project}-1")
        self.run("instance", "list", "-p", project, "-e", "default", prints=f"{project}-5")
        wait_until(lambda: f"{environment}/web" in self.run("audit", "list"), f"the audit lacks {environment}")
        self.run("cluster", "status", prints=node.name)


class Provider(Tool):
    """OpenTofu with the provider and the example module in `source`. It keeps one state through all rounds."""

    def __init__(self, source: Path) -> None:
        find = ". scripts/lib/conda.sh && conda_programs opentofu opentofu=1.11.5"
        programs = subprocess.check_output(["bash", "-c", find], cwd=ROOT, text=True).strip()
        super().__init__(Path(programs, "tofu"), "provider")

        mirror, settings = self.folder / "mirror", self.folder / "tofurc"
        subprocess.run([source / "scripts/provider", "mirror", mirror], check=True)
        settings.write_text(f"provider_installation {{\n filesystem_mirror {{ path = {json.dumps(str(mirror))} }}\n}}")
        self.variables |= {"TF_CLI_CONFIG_FILE": str(settings), "TF_CLI_ARGS": "-no-color"}

        shutil.copytree(source / "deploy/terraform/example", self.folder / "team")
        (self.folder / "main.tf").write_text(MODULE)
        self.run("init")

    def work(self, cluster: Cluster, node: Node) -> None:
        self.connect(cluster, node)
        if self.rounds > 0:
            self.run("plan", "-detailed-exitcode", f"-var=round={self.rounds}")
        self.rounds += 1
        self.run("apply", "-auto-approve", f"-var=round={self.rounds}")
        self.expect(cluster, "staging", "round", self.rounds)
