"""Four hosts with a proxy and its agent in a protected environment, their upstream, and what their callers get."""
import asyncio
import contextlib
import os
import random
import time
from collections import Counter
from dataclasses import dataclass, replace

from harness.checks import Failure
from harness.driver import isolated_variables

from .connections import PATIENCE_S, ConnectionPool, Response
from .processes import is_listening, reserved_port, running, until
from .proxies import Place, Proxy, Site, lines
from .service import NEW, OLD, STARTS, Service
from .small_fleet import WARM_UP_S, Verdict, follow

HOSTS = 4
CALLS_PER_SECOND = 2.5
# The share of each path, in percent. Only /api goes to the upstream.
PATHS = {"/": 30, "/api/products/all": 56, "/api/orders/open": 14}
UPSTREAM_DELAY_S = 0.06


@dataclass(frozen=True)
class Visit:
    path: str
    response: Response

    @property
    def is_served(self) -> bool:
        return self.response.status == 200


class Host:
    def __init__(self, place: Place, variables: dict[str, str]) -> None:
        self.place = place
        self.name = place.folder.name
        self.log = place.folder / "proxy.log"
        self.visits: list[Visit] = []
        self.patience_s: float = PATIENCE_S
        # Caddy would otherwise keep its state in the user's folders.
        folders = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"), str(place.folder))
        self.variables = isolated_variables(place.folder) | variables | folders | {
            "PATH": f"{os.environ['PATH']}:/usr/sbin",
            "PORT": str(place.port),
            "ADMIN_PORT": str(place.admin_port),
        }
        self.proxy_command: list[str] = []
        self.proxy_process = contextlib.AsyncExitStack()

    async def start_proxy(self) -> None:
        """Ends the proxy first if it runs."""
        await self.proxy_process.aclose()
        await self.proxy_process.enter_async_context(running(self.proxy_command, self.variables, self.log))
        await until(f"the proxy of {self.name} listens", lambda: is_listening(self.place.admin_port))

    async def visit(self, path: str) -> None:
        """Uses a new connection, because an old one may still belong to the process from before a reload."""
        with contextlib.closing(ConnectionPool(self.place.port, self.patience_s)) as pool:
            visit = Visit(path, await pool.send(f"GET {path}"))

        previous = next((it for it in reversed(self.visits) if it.path == path), None)
        self.visits.append(visit)
        if visit != previous:
            with (self.place.folder.parent / "callers.log").open("a") as log:
                print(time.strftime("%T"), self.name, path, visit.response.status, visit.response.label, file=log)

    def has_failed_to_listen(self) -> bool:
        return "address already in use" in self.log.read_text().lower()

    def was_reached(self) -> bool:
        """Whether its callers or its proxy's log show any sign of the change."""
        return self.has_failed_to_listen() or any(it.response != Response(200, OLD) for it in self.visits)


class ProxyFleet:
    """`site` is the stable config. Callers come at random times, follow no redirect, and do not wait for each other."""

    site: Site

    def __init__(self, service: Service) -> None:
        assert isinstance(service.framework, Proxy)
        self.proxy = service.framework
        self.service = service
        self.hosts: list[Host] = []

    async def start(self) -> None:
        operator = self.service.operator
        self.site = Site(OLD, await self.listen())
        await operator.run("project", "init", operator.project.name)
        operator.environment = self.service.variables["GUARDIAN_ENVIRONMENT"] = "prod"
        await operator.run(*self._command_to_set(self.site))

        async with STARTS:
            for _ in range(HOSTS):
                await self._add_host()
        await self.serves(OLD)

        for host in self.hosts:
            host.visits.clear()
        await asyncio.sleep(WARM_UP_S)
        if self.reached():
            raise Failure(f"calls have failed before the change: {self.failures()}")

    async def listen(self, delay_s: float | None = UPSTREAM_DELAY_S) -> int:
        """Starts an upstream that answers after this time, or never. Returns its port."""
        async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
                await reader.readuntil(b"\r\n\r\n")
                if delay_s is None:
                    await reader.read()
                else:
                    await asyncio.sleep(delay_s)
                    writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok")

        server = await asyncio.start_server(lambda *ends: self.service.spawn(answer(*ends)), "127.0.0.1", 0)
        self.service.callback(server.close)
        return int(server.sockets[0].getsockname()[1])

    def closed_port(self) -> int:
        return self.service.enter_context(reserved_port())

    async def change(self, site: Site) -> Verdict:
        return await follow(self.service.operator, *self._command_to_set(replace(site, label=NEW)))

    async def serves(self, label: str) -> None:
        """Waits until each host has served 20 more callers in a row with this config."""
        earlier = {host: len(host.visits) for host in self.hosts}

        def does(host: Host) -> bool:
            return [visit.response for visit in host.visits[earlier[host]:][-20:]] == 20 * [Response(200, label)]

        await until(f"all callers are served with the {label} config", lambda: all(map(does, self.hosts)))

    def reached(self) -> list[Host]:
        return [host for host in self.hosts if host.was_reached()]

    def responses(self) -> list[Response]:
        return [visit.response for host in self.hosts for visit in host.visits]

    def failures(self) -> dict[str, int]:
        return dict(Counter(f"{host.name}: {visit.response.status}"
                            for host in self.hosts for visit in host.visits if not visit.is_served))

    def _command_to_set(self, site: Site) -> list[str]:
        file = self.service.folder / f"{site.label}.txt"
        file.write_text(self.proxy.text(site))
        return ["set", self.proxy.key, f"@{file}", "--string"]

    async def _add_host(self) -> None:
        service = self.service
        place = Place(service.folder / f"host-{len(self.hosts)}", self.closed_port(), self.closed_port())
        place.folder.mkdir()
        host = Host(place, service.variables)
        self.hosts.append(host)

        # As on a real host, the proxy runs before its agent does.
        host.proxy_command = self.proxy.install(place, replace(self.site, label="packaged"))
        await service.enter_async_context(host.proxy_process)
        await host.start_proxy()

        (place.folder / "agent.toml").write_text(self.proxy.target(place) + lines(
            "[instance]",
            f'id = "{host.name}"',
            'service = "proxy"',
            f'health = "http://127.0.0.1:{place.port}/healthz"',
            self.proxy.source(place),
        ))
        agent = [str(service.operator.project.cluster.program), "agent", "--config", "agent.toml"]
        await service.enter_async_context(running(agent, host.variables, place.folder / "agent.log"))

        service.spawn(self._send_traffic(host))
        await until(f"{host.name} serves", lambda: any(visit.response.label == OLD for visit in host.visits))

    async def _send_traffic(self, host: Host) -> None:
        # A late wake-up on a busy machine must not lower the rate.
        due = time.monotonic()
        while True:
            due += random.expovariate(CALLS_PER_SECOND)
            await asyncio.sleep(due - time.monotonic())
            [path] = random.choices(list(PATHS), list(PATHS.values()))
            self.service.spawn(host.visit(path))
