"""The cluster of `guardian dev`, for what should run as it does on a user's machine."""
import json
import os
import subprocess
from pathlib import Path

from nodes import READY_WITHIN_S, Node, wait_until

from .driver import isolated_variables
from .live import LiveCluster
from .ports import PortBlock

NODES = 3
PEER_PORT_OFFSET = 1000


class DevCluster(LiveCluster):
    """`guardian dev` owns the processes of the nodes, so they cannot be stopped one by one."""

    def __init__(self, home: Path) -> None:
        self.home, self.program = home, Path(os.environ["GUARDIAN_BIN"])
        offsets = [base + n for base in (0, PEER_PORT_OFFSET) for n in range(NODES)]
        self._ports = PortBlock(offsets)
        port = self._ports.first
        log = home / "dev.log"
        self.nodes = [Node(home, f"node{n + 1}", port + n, port + n + PEER_PORT_OFFSET) for n in range(NODES)]
        self.urls, self.entry = [node.url for node in self.nodes], self.nodes[0]
        with log.open("wb") as output:
            self.process = subprocess.Popen([self.program, "dev", f"--nodes={NODES}", f"--port={port}"], cwd=home,
                                            stdout=output, stderr=output, env=isolated_variables(home))
        try:
            wait_until(lambda: "Guardian is ready" in log.read_text(), f"no cluster; see {log}", READY_WITHIN_S)
            self.key = json.loads((home / "guardian-dev/dev.json").read_text())["api_key"]
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(READY_WITHIN_S)
