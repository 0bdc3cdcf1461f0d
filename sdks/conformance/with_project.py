"""Runs a command with the variables of a new cluster: its administrator's key, and an empty project."""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from harness.live import LiveCluster

if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="guardian-sdk-") as home, LiveCluster(Path(home)) as cluster:
        variables = os.environ | cluster.project("shop").variables()
        variables |= {"GUARDIAN_SERVER": cluster.entry.url, "GUARDIAN_TOKEN": cluster.key,
                      "GUARDIAN_CACHE_DIR": f"{home}/cache"}
        variables.pop("PYTHONPATH", None)
        sys.exit(subprocess.call(sys.argv[1:], env=variables))
