"""Prepares clusters that the load generator starts by itself, and runs it with them."""
import json
from argparse import Namespace
from collections.abc import Mapping, Sequence
from pathlib import Path

from nodes import Node, create, free_ports

from . import generator, peers
from .harness import Command, Harness

NODES = 3
Launch = Mapping[str, object]


def node(url: str, command: Command, log: Path) -> Launch:
    return {"url": url, "program": str(command[0]), "arguments": list(map(str, command[1:])), "log": str(log)}


def limits(instances: int) -> dict[str, int]:
    """The settings with which the instances fit into one project while a node is down."""
    return generator.watcher_limits(instances, NODES - 1)


def guardian(harness: Harness, name: str, settings: Mapping[str, int]) -> Launch:
    """A new cluster of `guardian init`. Its nodes stop without waiting for a load balancer."""
    home, ports = harness.folder / name, free_ports(24000, 2 * NODES)
    home.mkdir()
    members = [Node(home, f"node{at}", ports[at], ports[NODES + at]) for at in range(NODES)]
    key, nodes = create(harness.program, home, members), []
    for member in members:
        overrides = {**member.settings, "shutdown.lame_duck_ms": 0, **settings}
        flags = [f"--set={setting}={value}" for setting, value in overrides.items()]
        nodes.append(node(member.url, [harness.program, "server", "--config", member.config, *flags], member.log))
    return {"api_key": key, "nodes": nodes}


def etcd(harness: Harness) -> Launch:
    commands = peers.etcd_commands(harness, 21000).items()
    return {"nodes": [node(url, command, harness.folder / f"etcd{at}.log")
                      for at, (url, command) in enumerate(commands)]}


def run(harness: Harness, options: Namespace, name: str, clusters: Sequence[Launch]) -> None:
    file = harness.folder / "clusters.json"
    file.write_text(json.dumps(clusters))
    has_guardian = any("api_key" in cluster for cluster in clusters)
    changed = generator.changed(limits(options.instances)) if has_guardian else []
    generator.run(harness, options, [name, f"--instances={options.instances}", "--clusters", file, *changed,
                                     *generator.header(harness, has_guardian)])
