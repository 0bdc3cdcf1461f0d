"""Debian's nginx, HAProxy and Caddy: how each is started, the settings of its agent, and the text of its config.

All hosts of a fleet get the same text, so what differs between them is in their variables or in a local file.
"""
from abc import ABC, abstractmethod
from dataclasses import dataclass
from pathlib import Path

from .frameworks import Framework


@dataclass(frozen=True)
class Site:
    """What a config makes a proxy do. Each response has the header `Label`, which shows what the proxy really runs."""

    label: str
    upstream_port: int
    compresses: bool = False
    # Paths that begin with this get a 403.
    refused_prefix: str = ""
    redirects_to_itself: bool = False
    # The proxy is told to listen on this port, which another program has.
    taken_port: int | None = None


@dataclass(frozen=True)
class Place:
    """What a host has for itself. A proxy listens on the second port even without a site."""

    folder: Path
    port: int
    admin_port: int


@dataclass(frozen=True, kw_only=True)
class Proxy(Framework, ABC):
    key: str
    language: str = "proxy"

    def build_command(self) -> tuple[str, ...]:
        return ("scripts/setup", "--proxies")

    @abstractmethod
    def install(self, place: Place, site: Site) -> list[str]:
        """Writes what a host has before its agent starts, and returns the command that runs the proxy."""

    @abstractmethod
    def target(self, place: Place) -> str:
        """The agent's table for the config."""

    @abstractmethod
    def source(self, place: Place) -> str:
        """The line in the agent's `[instance]` that makes the proxy's work count."""

    @abstractmethod
    def text(self, site: Site) -> str:
        ...


class Nginx(Proxy):
    """Has the settings of docs/pipeline.md. As on Debian, the main file includes the sites by their absolute path."""

    def install(self, place: Place, site: Site) -> list[str]:
        folder = place.folder
        buffers = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        (folder / "listen.conf").write_text(f"listen 127.0.0.1:{place.port};\n")
        (folder / "nginx.conf").write_text(lines(
            f"pid {folder}/nginx.pid;",
            "error_log stderr;",
            "events {}",
            "http {",
            *(f"{it}_temp_path {folder}/{it};" for it in buffers),
            f"access_log {folder}/access.log;",
            f"server {{ listen 127.0.0.1:{place.admin_port}; }}",
            f"include {folder}/sites-enabled/*;",
            "}",
        ))
        return ["nginx", "-c", f"{folder}/nginx.conf", "-g", "daemon off;"]

    def target(self, place: Place) -> str:
        return lines(
            "[[tree]]",
            'prefix = "sites/"',
            f'path = "{place.folder}/sites-enabled"',
            'format = "raw"',
            f'check = ["nginx", "-t", "-c", "{place.folder}/nginx.conf"]',
            f'reload = {{ signal = "HUP", pid_file = "{place.folder}/nginx.pid" }}',
        )

    def source(self, place: Place) -> str:
        return f'access_log = "{place.folder}/access.log"'

    def text(self, site: Site) -> str:
        return lines(
            "server {",
            "    include listen.conf;",
            site.taken_port and f"    listen 127.0.0.1:{site.taken_port};",
            f"    add_header Label {site.label} always;",
            site.compresses and "    gzip on;",
            site.redirects_to_itself and "    return 301 $request_uri;",
            site.refused_prefix and f"    location {site.refused_prefix}/ {{ return 403; }}",
            f"    location /api {{ proxy_pass http://127.0.0.1:{site.upstream_port}; }}",
            "    location / { return 200 ok; }",
            "}",
        )


class HaProxy(Proxy):
    """Runs with a master process and with the time limits of Debian's package."""

    def install(self, place: Place, site: Site) -> list[str]:
        (place.folder / "haproxy.cfg").write_text(self.text(site))
        return ["haproxy", "-W", "-db", "-f", f"{place.folder}/haproxy.cfg", "-p", f"{place.folder}/haproxy.pid"]

    def target(self, place: Place) -> str:
        return lines(
            "[[file]]",
            f'key = "{self.key}"',
            f'path = "{place.folder}/haproxy.cfg"',
            'format = "raw"',
            'check = ["haproxy", "-c", "-f", "{path}"]',
            f'reload = {{ signal = "USR2", pid_file = "{place.folder}/haproxy.pid" }}',
        )

    def source(self, place: Place) -> str:
        return f'metrics = "http://127.0.0.1:{place.admin_port}/metrics"'

    def text(self, site: Site) -> str:
        return lines(
            "global",
            "    maxconn 500",
            "defaults",
            "    mode http",
            "    timeout connect 5s",
            "    timeout client 50s",
            "    timeout server 50s",
            "frontend exporter",
            '    bind "127.0.0.1:${ADMIN_PORT}"',
            "    http-request use-service prometheus-exporter if { path /metrics }",
            "frontend shop",
            '    bind "127.0.0.1:${PORT}"',
            site.taken_port and f"    bind 127.0.0.1:{site.taken_port}",
            f"    http-after-response set-header Label {site.label}",
            site.compresses and "    compression algo gzip",
            site.redirects_to_itself and "    http-request redirect location %[path] code 301",
            site.refused_prefix and f"    http-request deny if {{ path_beg {site.refused_prefix}/ }}",
            "    http-request return content-type text/plain string ok unless { path_beg /api }",
            "    default_backend api",
            "backend api",
            f"    server api 127.0.0.1:{site.upstream_port}",
        )


class Caddy(Proxy):
    def install(self, place: Place, site: Site) -> list[str]:
        (place.folder / "Caddyfile").write_text(self.text(site))
        return ["caddy", "run", "--config", f"{place.folder}/Caddyfile"]

    def target(self, place: Place) -> str:
        return lines(
            "[[file]]",
            f'key = "{self.key}"',
            f'path = "{place.folder}/Caddyfile"',
            'format = "raw"',
            'check = ["caddy", "validate", "--adapter", "caddyfile", "--config", "{path}"]',
            f'reload = {{ command = ["caddy", "reload", "--force", "--config", "{place.folder}/Caddyfile"] }}',
        )

    def source(self, place: Place) -> str:
        return f'metrics = "http://127.0.0.1:{place.admin_port}/metrics"'

    def text(self, site: Site) -> str:
        # The taken port replaces the site's own. Beside it, Caddy 2.6 may go on serving the config that it has refused,
        # which no reload ends; see "What still gets through" in docs/development/drill.md.
        port = site.taken_port or "{$PORT}"
        return lines(
            "{",
            "\tadmin 127.0.0.1:{$ADMIN_PORT}",
            "\tauto_https off",
            "\tservers {",
            "\t\tmetrics",
            "\t}",
            "}",
            f"http://:{port} {{",
            "\tbind 127.0.0.1",
            f"\theader Label {site.label}",
            site.compresses and "\tencode gzip",
            site.redirects_to_itself and "\tredir {uri} 301",
            site.refused_prefix and f"\trespond {site.refused_prefix}/* 403",
            "\t@page not path /api*",
            "\trespond @page ok",
            f"\treverse_proxy 127.0.0.1:{site.upstream_port}",
            "}",
        )


def lines(*parts: object) -> str:
    """Joins the parts, without those whose condition is false."""
    return "".join(f"{part}\n" for part in parts if part)


PROXIES = [
    Nginx("nginx", key="sites/shop.conf"),
    HaProxy("haproxy", key="haproxy.cfg"),
    Caddy("caddy", key="Caddyfile"),
]
