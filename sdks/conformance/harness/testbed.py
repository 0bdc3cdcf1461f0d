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
    "contract": ("rust",),
    "max_age": ("rust",),
    "example": ("rust",),
    # A servlet filter does not learn that the caller has left.
    "disconnect": ("java",),
}


class Testbed(contextlib.ExitStack):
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
        self.driver = self.enter_context(Driver(self.language, self._home, {**self.driver.variables, **variables}))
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
            if len(files := [file for file in self.cache.iterdir() if file.suffix != ".routes"]) == 1:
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
    play: Callable[[list[Testbed]], None]
    needs: str = ""
    awaits_sdk_limit: bool = False
    is_outage: bool = False

    @property
    def is_scripted(self) -> bool:
        return self.name.startswith("scripted")

    def applies_to(self, language: str) -> bool:
        return not self.needs or language not in LACKING[self.needs]


CASES: list[Case] = []


def case(needs: str = "", awaits_sdk_limit: bool = False) -> Callable[[Callable[[Testbed], None]], None]:
    """Declares a case that runs beside all others.

    Its SDK never gives up on a request or a callback, so a stalled machine cannot fail it. With `awaits_sdk_limit`,
    the SDK has its real time limits, and the case must pass whenever they end.
    """
    def declare(play: Callable[[Testbed], None]) -> None:
        CASES.append(Case(name_of(play), lambda beds: play(beds[0]), needs, awaits_sdk_limit))

    return declare


def outage(play: Callable[[list[Testbed]], None]) -> None:
    """Declares a case that harms the cluster. It runs after the others there, once for all languages."""
    CASES.append(Case(name_of(play), play, awaits_sdk_limit=True, is_outage=True))


def name_of(play: Callable[..., None]) -> str:
    return f"{play.__module__.removeprefix('cases.')}.{play.__name__}"
