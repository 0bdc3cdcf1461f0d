"""One node of `guardian dev`, and the command line with which an operator changes a project on it."""
import asyncio
import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.checks import Failure
from harness.driver import isolated_variables
from harness.live import LiveCluster, Project
from harness.ports import PortBlock
from nodes import READY_WITHIN_S, Node, wait_until

PEER_PORT_OFFSET = 1000


class DevServer(LiveCluster):
    def __init__(self, program: Path, home: Path) -> None:
        self.home = home
        self.program = program
        self._ports = PortBlock([0, PEER_PORT_OFFSET])
        port = self._ports.first
        self.entry = Node(home, "node1", port, port + PEER_PORT_OFFSET)
        self.nodes = [self.entry]
        self.urls = [self.entry.url]

        log = home / "dev.log"
        with log.open("wb") as output:
            self.process = subprocess.Popen([program, "dev", "--nodes=1", f"--port={port}"], cwd=home,
                                            stdout=output, stderr=output, env=isolated_variables(home))
        try:
            wait_until(lambda: "Guardian is ready" in log.read_text(), f"no server; see {log}", READY_WITHIN_S)
            self.key = json.loads((home / "guardian-dev/dev.json").read_text())["api_key"]
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(READY_WITHIN_S)


@dataclass(frozen=True)
class CommandResult:
    status: int
    output: str

    def change_number(self) -> int:
        if not (found := re.search(r"Started the rollout of change request (\d+)", self.output)):
            raise Failure(f"no rollout has started: {self.output}")
        return int(found[1])


class Operator:
    """Runs commands in `environment`, and keeps them with their output in commands.log."""

    def __init__(self, project: Project, folder: Path) -> None:
        self.project = project
        self.folder = folder
        self.environment = "default"

    async def attempt(self, *arguments: str, typed: str = "") -> CommandResult:
        cluster = self.project.cluster
        variables = isolated_variables(self.folder) | self.project.variables() | {
            "GUARDIAN_TOKEN": cluster.key,
            "GUARDIAN_ENVIRONMENT": self.environment,
            "GUARDIAN_CONFIG": str(cluster.home / "guardian-dev/config.toml"),
        }
        process = await asyncio.create_subprocess_exec(
            cluster.program, *arguments, "--timeout=60", env=variables,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            output, _ = await process.communicate(typed.encode())
        finally:
            if process.returncode is None:
                process.kill()

        result = CommandResult(await process.wait(), output.decode())
        with (self.folder / "commands.log").open("a") as log:
            print("$ guardian", *arguments, f"# status {result.status}\n{result.output}", file=log)
        return result

    async def run(self, *arguments: str, typed: str = "") -> CommandResult:
        result = await self.attempt(*arguments, typed=typed)
        if result.status != 0:
            raise Failure(f"guardian {' '.join(arguments)} has the status {result.status}: {result.output}")
        return result

    async def set(self, key: str, document: object, *options: str) -> CommandResult:
        return await self.run("set", key, json.dumps(document), *options)

    async def get(self, path: str) -> Any:
        """Reads a path below the project from the API."""
        return await asyncio.to_thread(self.project.cluster.call, "GET", f"{self.project.path}/{path}")
