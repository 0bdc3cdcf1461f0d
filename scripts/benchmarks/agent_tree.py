"""What one change in a large [[tree]] costs an agent.

Each turn changes one config twice: with the folder in place, and after its link was removed, so that the agent writes
all files. Prints the agent's CPU time until its state is stored, and the number of new inodes.
"""
import json
import os
import subprocess
from argparse import ArgumentParser, Namespace
from pathlib import Path

from nodes import wait_until

from .harness import MANY_CLIENTS, Harness, forget_variables
from .measures import cpu_seconds
from .options import positive

WRITTEN_WITHIN_S = 600


def add_options(parser: ArgumentParser) -> None:
    parser.add_argument("files", nargs="?", type=positive, default=10_000, metavar="FILES", help="default: 10000")
    parser.add_argument("turns", nargs="?", type=positive, default=3, metavar="TURNS", help="default: 3")


def export(files: int) -> str:
    configs = [{"config": {"environment": "default", "key": f"t/{number}", "schema": None, "content": {"port": number}}}
               for number in range(1, files + 1)]
    records = [{"export": {"format": 1, "project": "demo", "revision": 1}}, {"environment": {"name": "default"}},
               *configs, {"end": {"environments": 1, "schemas": 0, "configs": files}}]
    return "".join(json.dumps(record) + "\n" for record in records)


def contains(path: Path, *texts: str) -> bool:
    try:
        content = path.read_text()
    except FileNotFoundError:
        return False
    return all(text in content for text in texts)


def measure(harness: Harness, options: Namespace) -> None:
    forget_variables()
    folder, tree = harness.folder, harness.folder / "tree"
    os.environ["GUARDIAN_CONFIG"] = str(harness.dev(24000, variables=MANY_CLIENTS).folder / "config.toml")

    def guardian(*arguments: str | Path) -> None:
        subprocess.check_output([harness.program, *arguments], timeout=2 * WRITTEN_WITHIN_S)

    def change(value: str) -> None:
        """Sets a config, and waits until the agent has written and stored it."""
        guardian("set", "t/1", f'"{value}"')
        state = folder / "agent.state/demo.default"
        wait_until(lambda: contains(tree / "1.json", value) and contains(state, '"newest":["', f'"{value}"'),
                   f"the agent did not write {value}", WRITTEN_WITHIN_S, 0.2)

    def inodes() -> set[int]:
        return {path.stat().st_ino for path in tree.iterdir() if path.is_file()}

    (folder / "configs.ndjson").write_text(export(options.files))
    guardian("import", folder / "configs.ndjson", f"--timeout={WRITTEN_WITHIN_S}")
    (folder / "agent.toml").write_text('[[tree]]\nprefix = "t/"\npath = "tree"\n')
    agent = harness.spawn([harness.program, "agent", "--config", folder / "agent.toml"], "agent").pid
    # From the third change on, the agent also removes an old folder.
    change("first")
    change("second")
    total = {"one": 0, "all": 0}
    for turn in range(1, options.turns + 1):
        for kind in total:
            old, before = inodes(), cpu_seconds(agent)
            if kind == "all":
                tree.unlink()
            change(f"{kind}-{turn}")
            used = round(1000 * (cpu_seconds(agent) - before))
            total[kind] += used
            print(f"turn {turn}, {kind}: {used} ms CPU, {len(inodes() - old)} new inodes")
    percent = total["one"] * 100 // max(total["all"], 1)
    print(f"one change costs {percent} % of the CPU time of writing {options.files} files")
