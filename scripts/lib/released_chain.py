"""A full backup of a nearly empty cluster, and the increments that follow it."""
import shutil
import time
from pathlib import Path

from released_api import wait
from released_area import DEFAULT, Area
from released_keys import age_identity
from released_node import Node
from released_projects import ANY, CREATE


def backup_settings(home: Path, *, encrypted: bool) -> dict[str, str]:
    """For a node whose cluster has the folder `home`."""
    # The next full backup is months away.
    month = (time.gmtime().tm_mon + 5) % 12 + 1
    settings = {"backup.dir": str(home / "n1/backups"), "backup.schedule": f"0 0 1 {month} *",
                "backup.increment_seconds": "2"}
    if encrypted:
        key = home.parent / "backup.key"
        key.touch(0o600)
        key.write_text(age_identity("backup"))
        settings["backup.key_file"] = str(key)
    return settings


class Chain:
    """The files in the node's `backup.dir`. The last number in a name is the revision at which the file ends."""

    def __init__(self, node: Node) -> None:
        """Returns when the full backup is written."""
        self.node, self.folder = node, node.folder / "backups"
        wait("the backup is written", lambda: any(self.folder.glob("*.backup")))

    def catch_up(self) -> None:
        revision = self.node.api.send("GET", "/cluster")["revision"]
        wait("an increment has the last change",
             lambda: any(int(file.stem.rpartition("-")[2]) >= revision for file in self.folder.glob("*.increment")))

    def end_increment(self) -> None:
        """A leader extends its last increment, but begins a new one after a restart."""
        self.catch_up()
        self.node.stop()
        self.node.start()

    def copy_to(self, target: Path) -> None:
        if len(backups := list(self.folder.glob("*.backup"))) > 1:
            raise SystemExit(f"a restore would skip the increments before the last of {backups}")
        target.mkdir(parents=True)
        for file in (*backups, *self.folder.glob("*.increment")):
            shutil.copy(file, target)


class Removals(Area):
    """Pruned versions, a changed environment, and a deleted environment, schema and project."""

    def fill(self) -> None:
        for name in ("changed", "deleted"):
            self.send("POST", "/environments", {"name": name})
        self.send("PATCH", "/environments/changed", {"base": "default"}, ANY)
        self.send("DELETE", "/environments/deleted")
        self.send("POST", "/schemas", {"name": "deleted", "schema": {"type": "integer"}})
        self.send("DELETE", "/schemas/deleted", None, ANY)
        self.api.send("POST", "/projects", {"name": f"{self.name}-deleted"})
        self.api.send("DELETE", f"{self.path}-deleted")

        self.send("PATCH", "", {"retention": {"versions": 1}})
        for value, condition in ((1, CREATE), (2, ANY)):
            self.send("PUT", f"{DEFAULT}/configs/pruned", {"content": value}, condition)
        first = f"{self.path}{DEFAULT}/configs/pruned/history/1"
        wait("the history is pruned", lambda: self.api.status(first) != 200, 1)

    def record(self) -> None:
        for path in ("/environments", "/schemas", f"{DEFAULT}/configs/pruned/history"):
            self.api.record_list(self.path + path)
        self.api.record(f"{self.path}-deleted", status=404)
