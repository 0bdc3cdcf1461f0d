"""A project as a Consul client sees it, and a real Consul to compare it with."""
import base64
import contextlib
import json

from bed import EVENTUALLY_S
from connection import Connection
from consul.programs import consul
from nodes import free_ports, wait_until


class Store:
    """A new project with the environment `prod`, and an API key that may read it."""

    def __init__(self, bed, values=None):
        self.bed, self.project = bed, bed.project()
        self.project.environment("prod")
        self.base = f"/compat/consul/{self.project.name}/prod"
        for key, content in (values or {}).items():
            self.put(key, content)
        self.key = self.project.api_key()

    def put(self, key, content):
        return self.project.put("prod", key, content)

    def get(self, name, key=None):
        """Reads a key, which may have a query, at the address of the environment."""
        return self.call(f"{self.base}/v1/kv/{name}", key)

    def call(self, path, key=None, method="GET"):
        return self.bed.call(method, path, headers={"X-Consul-Token": key or self.key})

    def variables(self, address=None):
        """The environment variables of Consul's clients."""
        return {"CONSUL_HTTP_ADDR": address or self.bed.address, "CONSUL_HTTP_TOKEN": self.key}

    def until_blocked(self, count=1):
        """Waits until exactly this many queries wait for a change of `prod`."""
        path = f"{self.project.path}/environments/prod/instances"
        wait_until(lambda: self.bed.change("GET", path).json()["silent_watchers"] == count,
                   f"not {count} queries are waiting", EVENTUALLY_S)


def index(response):
    return int(response.headers["X-Consul-Index"])


def values(response):
    """The values of a response by key."""
    assert response.status == 200, str(response)
    return {entry["Key"]: base64.b64decode(entry["Value"] or "").decode() for entry in response.json()}


@contextlib.contextmanager
def real_consul(bed):
    """Runs a Consul server of its own on loopback. Yields its URL."""
    program, folder = consul(), bed.folder()
    http, server, serf = free_ports(bed.nodes[0].port + 100, 3)
    settings = {
        "server": True, "bootstrap": True, "node_name": "reference", "data_dir": str(folder / "data"),
        "bind_addr": "127.0.0.1", "client_addr": "127.0.0.1", "disable_update_check": True,
        "ports": {"http": http, "server": server, "serf_lan": serf, "serf_wan": -1, "dns": -1, "grpc": -1},
        "performance": {"raft_multiplier": 1},
    }
    (folder / "consul.json").write_text(json.dumps(settings))
    url = f"http://127.0.0.1:{http}"
    with bed.start([program, "agent", "-config-file", folder / "consul.json"]) as agent, Connection(url) as probe:
        agent.until(lambda: probe.call("GET", "/v1/kv/ready").status == 404, "Consul does not start")
        yield url
