"""What lets `.ci/run` skip a job, and what does not."""

import dataclasses
import os
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import suite_jobs
import suite_passes
from suite_passes import PassedJobs
from suite_queue import Inputs, Job, JobResult

LINTER = Job("a linter", ["lint"], 1, inputs=Inputs(unrelated=["docs/*"]))
SIMULATION = Job("a simulation", ["simulate"], 1, inputs=Inputs(unrelated=["*"], programs=["target/sim"]))


class PassedJobsTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root = self.home / "a clone"
        self.write("src/main.py", "1")
        self.write("src/other.py", "1")
        self.write("docs/page.md", "1")
        self.write(".gitignore", "target")
        subprocess.run(["git", "init", "--quiet"], cwd=self.root, check=True)
        subprocess.run(["git", "add", "."], cwd=self.root, check=True)

        self.install_tool("1.0")
        self.enterContext(mock.patch.object(suite_passes, "TOOLS", [f"{self.home}/tool"]))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def install_tool(self, version):
        (self.home / "tool").write_text(f"#!/bin/sh\necho {version}\n")
        (self.home / "tool").chmod(0o755)

    def is_skipped(self, job=LINTER, failure=None, log="", during=lambda: None, began=None):
        """Plays one run of CI."""
        passed = PassedJobs(self.home / "passed", self.root, began or time.time() + 3600)
        if passed.has(job):
            return True
        during()
        (self.home / "log").write_text(log)
        passed.add(JobResult(job, self.home / "log", 1, 1, failure))
        return False

    def check_counts(self, change, job=LINTER):
        self.is_skipped(job)
        self.assertTrue(self.is_skipped(job))
        change()
        self.assertFalse(self.is_skipped(job))

    def test_a_pass_holds_in_another_clone_and_after_an_unrelated_change(self):
        self.assertFalse(self.is_skipped())
        self.root = Path(shutil.copytree(self.root, self.home / "another clone"))
        self.write("docs/page.md", "2")
        self.write("target/ignored", "2")
        self.assertTrue(self.is_skipped())

    def test_every_change_of_a_file_counts(self):
        self.check_counts(lambda: self.write("src/main.py", "2"))
        self.check_counts(lambda: self.write("a new folder/untracked", ""))
        self.check_counts(lambda: (self.root / "src/main.py").chmod(0o755))
        self.check_counts(lambda: (self.root / "src/main.py").rename(self.root / "src/renamed.py"))
        self.check_counts(lambda: (self.root / "src/other.py").unlink())

    def test_tools_variables_and_the_command_count(self):
        self.check_counts(lambda: self.install_tool("1.1"))
        self.check_counts(lambda: self.enterContext(mock.patch.dict(os.environ, GUARDIAN_PLANTED="a fault")))
        self.assertFalse(self.is_skipped(dataclasses.replace(LINTER, command=["lint", "--strict"])))

    def test_a_program_counts_by_the_sources_that_cargo_lists(self):
        source = str(self.root / "src/main.py").replace(" ", "\\ ")
        self.write("target/sim.d", f"target/sim: {source}\n")
        self.check_counts(lambda: self.write("src/main.py", "2"), SIMULATION)
        self.write("src/other.py", "2")
        self.assertTrue(self.is_skipped(SIMULATION))

    def test_a_failure_and_a_partial_run_are_no_pass(self):
        self.assertFalse(self.is_skipped(failure="exit status 1"))
        self.assertFalse(self.is_skipped(log="skipped: shell scripts: shellcheck is not installed"))
        self.assertFalse(self.is_skipped())

    def test_a_run_beside_an_edit_is_no_pass(self):
        self.assertFalse(self.is_skipped(during=lambda: (self.root / "src/other.py").unlink()))
        # The files were written after this build began.
        self.assertFalse(self.is_skipped(began=1))
        self.assertFalse(self.is_skipped())

    def test_a_job_without_inputs_always_runs(self):
        test = Job("a test", ["test"], 1)
        self.assertEqual([self.is_skipped(test), self.is_skipped(test)], [False, False])

    def test_only_linters_checks_of_files_and_simulations_have_inputs(self):
        programs = {
            name: suite_jobs.Program(name, "program", self.root)
            for name in (suite_jobs.CLUSTER, suite_jobs.RELEASED, "schema.lib.adapter_schema")
        }
        jobs = suite_jobs.quick_jobs(programs, 4) + suite_jobs.rest_jobs(programs, 4, self.root)
        others = [job.name for job in jobs if job.inputs and not job.name.startswith("lints of ")]
        expected = ["clippy", "console check", "files for deployments", "fleet simulation", "simulation"]
        self.assertEqual(sorted(others), expected)
