"""What format 6 adds to the released data, in the order in which it is written."""
import shutil
from typing import Any

from released_api import side_by_side, wait
from released_area import Area
from released_assistants import Assistants, Overlaps, Uses
from released_cohorts import has_alert
from released_keys import write_key
from released_node import Node
from released_protection import EmptySeals, Protection
from released_routes import Routes, Untested
from released_users import Administrator

PLACES = ("saved", "logged")


class StoppedAudit(Area):
    """The audit has stopped and was resumed. It has a record of `lost`, which a copy of the cluster has written."""

    def __init__(self, node: Node, name: str) -> None:
        super().__init__(node.api, name)
        self.node = node

    def fill(self) -> None:
        node, earlier = self.node, self.node.folder / "earlier"
        node.stop()
        # The increments go back with the data.
        folders = [folder for folder in (node.folder / "data", node.folder / "backups") if folder.exists()]
        for folder in folders:
            shutil.copytree(folder, earlier / folder.name, ignore=shutil.ignore_patterns("reserve"))
        node.start()
        self.put("lost", 1)
        wait("the audit is complete", node.is_settled)
        node.stop()

        for folder in folders:
            shutil.rmtree(folder)
            (earlier / folder.name).rename(folder)
        node.process = node.spawn()
        wait("the node is ready", node.is_ready)
        self.put("kept", 1)
        wait("the stop opens an alert", lambda: has_alert(self, "audit_stopped"), 1)

        self.api.send("POST", "/audit/resume")
        wait("the alert is resolved", lambda: self.send("GET", "/alerts")["items"][0]["state"] == "resolved", 1)

    def record(self) -> None:
        self.api.record(f"{self.path}/alerts")


class Format6:
    """Most areas exist twice: a checkpoint has the projects `saved-*`, and only the log fills `logged-*`."""

    def __init__(self, node: Node) -> None:
        """Takes a node that runs in the past, and must be restarted afterwards."""
        self.api = node.api
        write_key(node.folder / "secrets/root-1.key", "root")
        self.stopped_audit = StoppedAudit(node, "stopped-audit")
        self.uses = Uses(self.api, "uses")
        self.saved: list[Area] = []
        self.logged: list[Area] = []

    def fill_saved(self) -> None:
        api, approver = self.api, Administrator(self.api, "pia")
        self.saved, self.logged = ([
            Protection(api, f"{place}-protection"), Assistants(api, f"{place}-assistants", approver),
            EmptySeals(api, f"{place}-seals"), Overlaps(api, f"{place}-overlaps"),
        ] for place in PLACES)
        self.saved += [Routes(api, "routes"), Untested(api, "untested"), self.uses]
        side_by_side(*(area.fill for area in self.saved))

    def fill_logged(self) -> None:
        """Must fit between two checkpoints."""
        side_by_side(*(area.fill for area in self.logged))

    def record(self) -> dict[str, Any]:
        """Returns the ids and credentials with which the test continues."""
        areas = [self.stopped_audit, *self.saved, *self.logged]
        for area in areas:
            area.record()
        return {area.name: area.handles for area in areas}
