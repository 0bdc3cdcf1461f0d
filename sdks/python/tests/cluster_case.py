"""The base of the slow tests with a real cluster. Each has its own folder and environment."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path


class ClusterCase(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        (self.folder / "guardian").symlink_to(os.environ["GUARDIAN_BIN"])
        variables = {
            "PATH": f"{self.folder}:{os.environ['PATH']}",
            "GUARDIAN_CACHE_DIR": str(self.folder),
            "XDG_RUNTIME_DIR": str(self.folder),
            "GUARDIAN_ENVIRONMENT": self._testMethodName.removeprefix("test_").replace("_", "-"),
        }
        self.place = {"cwd": self.folder, "env": os.environ | variables}
        self.shell('guardian env create "$GUARDIAN_ENVIRONMENT"')

    def shell(self, script, status=0):
        done = subprocess.run(["bash", "-ec", script], capture_output=True, text=True, timeout=600, **self.place)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def instances(self):
        return json.loads(self.shell("guardian instance list -o json"))
