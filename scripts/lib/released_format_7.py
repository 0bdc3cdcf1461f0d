"""What format 7 adds to the released data, in the order in which it is written."""
from typing import Any

from released_api import side_by_side
from released_area import Area
from released_edits import Folder, Merges, Queue, Temporary
from released_guards import Alarms, Crash, Starts, SwitchBacks
from released_keys import write_key
from released_node import Node
from released_protection import EndedSecrets, Protection
from released_rules import Rules

PLACES = ("saved", "logged")
KINDS: dict[str, type[Area]] = {"queue": Queue, "merges": Merges, "temporary": Temporary, "folder": Folder,
                                "protection": Protection, "secrets": EndedSecrets, "alarms": Alarms}


class Format7:
    """Most areas exist twice: a checkpoint has the projects `saved-*`, and only the log fills `logged-*`."""

    def __init__(self, node: Node) -> None:
        """Takes a node that must be restarted afterwards."""
        self.api = node.api
        write_key(node.folder / "secrets/root-1.key", "root")
        self.saved: list[Area] = []
        self.logged: list[Area] = []

    def fill_saved(self) -> None:
        api = self.api
        single = [SwitchBacks(api, "switch-backs"), Starts(api, "starts"), Crash(api, "crash"), Rules(api, "rules")]
        side_by_side(*(area.fill for area in single))

        # These come last, because the guard of a direct write must still watch when the test begins.
        self.saved, self.logged = ([kind(api, f"{place}-{name}") for name, kind in KINDS.items()] for place in PLACES)
        side_by_side(*(area.fill for area in self.saved))
        self.saved += single

    def fill_logged(self) -> None:
        """Must fit between two checkpoints."""
        side_by_side(*(area.fill for area in self.logged))

    def record(self) -> dict[str, Any]:
        """Returns the ids and credentials with which the test continues."""
        areas = [*self.saved, *self.logged]
        for area in areas:
            area.record()
        return {area.name: area.handles for area in areas}
