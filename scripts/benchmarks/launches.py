"""Prepares clusters that the load generator starts by itself, and runs it with them."""
import json
import math
import subprocess
import tempfile
from argparse import ArgumentParser, Namespace
from collections.abc import Mapping, Sequence
from pathlib import Path

from nodes import READY_WITHIN_S, Node, create, free_ports

from . import generator, peers
from .harness import Command, Harness, built

NODES = 3
# The fleet that needs no setting, and the highest `http.watchers_max`.
DEFAULT_FLEET = 10_000
WATCHERS_MAX = 100_000
# The column of the earlier build.
BEFORE = "before"
Launch = Mapping[str, object]


def add_options(parser: ArgumentParser) -> None:
    parser.add_argument("--before", type=Path, metavar="BINARY", help="an earlier build, which gets raised limits")


def node(url: str, command: Command, log: Path) -> Launch:
    return {"url": url, "program": str(command[0]), "arguments": list(map(str, command[1:])), "log": str(log)}


def limits(instances: int, is_before: bool) -> dict[str, int]:
    """The settings with which the instances fit while a node is down, even if an API key may use only a quarter of a
    node's watches. A fifth is the reserve for uneven load."""
    if instances <= DEFAULT_FLEET and not is_before:
        return {}
    return {"http.watchers_max": min(5 * math.ceil(max(instances, DEFAULT_FLEET) / (NODES - 1)), WATCHERS_MAX)}


def guardian(harness: Harness, options: Namespace, name: str, instances: int, learners: int = 0) -> Launch:
    """A new cluster of `guardian init` for the column `name`. Its nodes stop without waiting for a load balancer."""
    is_before = name == BEFORE
    program = built("guardian", options.before) if is_before else harness.program
    home = Path(tempfile.mkdtemp(prefix=f"{name}.", dir=harness.folder))
    ports = free_ports(25000 if is_before else 24000, 2 * (NODES + learners))
    members = [Node(home, f"node{at}", ports[2 * at], ports[2 * at + 1]) for at in range(NODES + learners)]
    key = create(program, home, members[:NODES])

    def launch(member: Node) -> Launch:
        overrides = {**member.settings, "shutdown.lame_duck_ms": 0, **limits(options.instances, is_before)}
        flags = [f"--set={setting}={value}" for setting, value in overrides.items()]
        return node(member.url, [program, "server", "--config", member.config, *flags], member.log)

    return {"name": name, "instances": instances, "api_key": key, "nodes": list(map(launch, members[:NODES])),
            "learners": [(launch(member), create_learner(program, home, member)) for member in members[NODES:]]}


def create_learner(program: Path, home: Path, member: Node) -> Launch:
    """Writes the files of a node. Returns the body of the request that adds it as a learner."""
    command: Command = [program, "add-member", "--cluster", home / "cluster", f"--member={member.member}"]
    printed = subprocess.check_output(command, text=True, stderr=subprocess.PIPE, timeout=READY_WITHIN_S)
    return {**json.loads(printed.splitlines()[-1]), "learner": True}


def etcd(harness: Harness, instances: int) -> Launch:
    commands = peers.etcd_commands(harness, 21000).items()
    nodes = [node(url, command, harness.folder / f"etcd{at}.log") for at, (url, command) in enumerate(commands)]
    return {"name": "etcd", "instances": instances, "nodes": nodes}


def run(harness: Harness, options: Namespace, name: str, clusters: Sequence[Launch]) -> None:
    file = harness.folder / "clusters.json"
    file.write_text(json.dumps(clusters))
    has_guardian = any(cluster["name"] not in ("etcd", BEFORE) for cluster in clusters)
    changed = generator.changed(limits(options.instances, is_before=False)) if has_guardian else []
    if options.before:
        raised = limits(options.instances, is_before=True)
        changed += [f"--changed={BEFORE}: {setting} = {value}" for setting, value in raised.items()]
    generator.run(harness, options, [name, f"--instances={options.instances}", "--clusters", file, *changed,
                                     *generator.header(harness, has_guardian)])
