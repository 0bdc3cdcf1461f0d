"""The client and the config that the drill's Python applications share."""
import os
import signal
from dataclasses import dataclass

from guardian_config import open_guardian


@dataclass
class Limits:
    label: str
    action: str

    def apply(self) -> str:
        """Fails or crashes if the action says so. These servers survive any exception, so a crash is a KILL."""
        if self.action == "fail":
            raise RuntimeError("there are no shards")
        if self.action == "crash":
            os.kill(os.getpid(), signal.SIGKILL)
        return self.label


guardian = open_guardian(service=os.environ["SERVICE"], prefixes="checkout.")
limits = guardian.bind("checkout.limits", Limits)
