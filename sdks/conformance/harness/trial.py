"""How a case is declared, and what it has while it runs for one language."""
import contextlib
import secrets
import ssl
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .checks import DEADLINE_S, equal
from .driver import Client, Driver, DriverGone
from .live import LiveCluster, Project
from .script import Script
from .source import Source
from .states import Configs, limits

# The only exceptions: a case that needs one of these is not played to the listed languages. The runner prints them.
LACKING = {
    "fork": ("rust", "go", "node", "java"),
    "flags": ("rust", "java"),
    "contract": ("rust",),
    "max_age": ("rust",),
    "example": ("rust",),
}


class Trial(contextlib.ExitStack):
    """Owns the clients, drivers and scripted nodes of a case, and ends them."""

    def __init__(self, language: str, driver: Driver, home: Path, cluster: Callable[[], LiveCluster]) -> None:
        super().__init__()
        self.language, self.driver, self.cluster, self._home = language, driver, cluster, home
        self.service = f"{language}-{secrets.token_hex(4)}"
        self.folder = home / self.service
        self.folder.mkdir()
        self.cache = self.folder / "cache"

    def script(self, configs: Configs | None = None, nodes: int = 1, tls: ssl.SSLContext | None = None) -> Script:
        """By default, the nodes have the keys `a` and `b`, whose `max` is 1."""
        script = Script(configs or {"a": limits(1), "b": limits(1)}, nodes, tls)
        self.callback(lambda: equal("faults in requests", script.faults, set()))
        self.callback(script.close)
        return script

    def project(self) -> Project:
        return self.cluster().project(f"{self.language}-{secrets.token_hex(4)}")

    def own_driver(self, **variables: str) -> Driver:
        """Starts a process with these variables, for the further clients of this case."""
        self.driver = self.enter_context(Driver(self.language, self._home, variables))
        return self.driver

    def client(self) -> Client:
        client = self.driver.client()
        self.callback(close, client)
        return client

    def open(self, source: Source, **options: object) -> Client:
        """An option that is None is left out."""
        client = self.client()
        client.call("open", **self._options(source, options))
        return client

    def open_fails(self, source: Source, **options: object) -> str:
        return self.client().fails("open", **self._options(source, options))

    def cached(self) -> str:
        """The text of the cache. Empty while it is being replaced."""
        with contextlib.suppress(FileNotFoundError):
            if len(files := list(self.cache.iterdir())) == 1:
                return files[0].read_text(errors="replace")
        return ""

    def _options(self, source: Source, options: dict[str, object]) -> dict[str, object]:
        defaults = {"service": self.service, "cache_dir": str(self.cache), "timeout_ms": DEADLINE_S * 1000}
        return {name: value for name, value in (source.options() | defaults | options).items() if value is not None}


def close(client: Client) -> None:
    with contextlib.suppress(DriverGone):
        client.request("close")


@dataclass
class Case:
    name: str
    play: Callable[[list[Trial]], None]
    needs: str = ""
    attempts: int = 1
    is_outage: bool = False

    def applies_to(self, language: str) -> bool:
        return not self.needs or language not in LACKING[self.needs]


CASES: list[Case] = []


def case(needs: str = "", races_sdk_limit: bool = False) -> Callable[[Callable[[Trial], None]], None]:
    """Declares a case that runs beside all others.

    `races_sdk_limit` marks one in which a correct SDK gives up if the machine stalls, as with a goodbye after 2 s. It
    gets three attempts, and each failed one is printed.
    """
    def declare(play: Callable[[Trial], None]) -> None:
        CASES.append(Case(name_of(play), lambda trials: play(trials[0]), needs, 3 if races_sdk_limit else 1))

    return declare


def outage(play: Callable[[list[Trial]], None]) -> None:
    """Declares a case that harms the cluster. It runs alone, once for all languages."""
    CASES.append(Case(name_of(play), play, is_outage=True))


def name_of(play: Callable[..., None]) -> str:
    return f"{play.__module__.removeprefix('cases.')}.{play.__name__}"
