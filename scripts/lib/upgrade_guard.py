"""A guard that watches through scripts/upgrade."""
from contextlib import ExitStack
from pathlib import Path

from cluster import Cluster
from nodes import wait_until
from upgrade_agents import FIRST, PAUSE_S, STAGED, Agent, Fleet

GUARD_S = 3600


class Guard:
    """It keeps its change while the agents are healthy, and undoes it once they are not."""

    def __init__(self, cluster: Cluster, retried: tuple[int, ...]) -> None:
        self.fleet = Fleet(cluster, retried, "guarded")
        self.agents: list[Agent] = []

    def begin(self, stack: ExitStack, program: Path) -> None:
        def launch(name: str, servers: list[str], project: str, key: str) -> Agent:
            self.agents.append(Agent(stack, program, name, servers, project, key))
            return self.agents[-1]

        self.fleet.start(launch, self.fleet.cluster.nodes)
        self.fleet.roll_out_with_bakes(guard_seconds=GUARD_S)
        self.check_watching()

    def state(self) -> str:
        return str(self.fleet.call("GET", f"{self.fleet.change}?brief=true").json()["guard"]["state"])

    def check_watching(self) -> None:
        if (state := self.state()) != "watching":
            raise SystemExit(f"the guard of a good change has the state {state}")
        self.fleet.check_values()
        self.fleet.check_stable(STAGED, 2)

    def check_undo(self) -> None:
        """The change turns out to be harmful. Every agent must get the earlier document back."""
        self.check_watching()
        for agent, history in zip(self.agents, self.fleet.histories, strict=True):
            agent.harmful.write_text(f"{STAGED}\n")
            history.append(FIRST)

        wait_until(lambda: self.state() == "undone", "the guard does not undo the change", pause_s=PAUSE_S)
        self.fleet.check_values()
        self.fleet.check_stable(FIRST, 3)
