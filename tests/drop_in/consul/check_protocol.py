"""What the Consul endpoint answers where a real Consul is no guide: addresses, credentials, scopes and failures."""
import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from bed import EVENTUALLY_S, check
from connection import Connection
from consul.store import Store, index, values
from nodes import free_port, wait_until

FOREIGN = 2**63


def refused(response, status, cause):
    """A refusal has a text and no index, so that no client takes it for a result."""
    assert response.status == status and cause in response.body.decode(), str(response)
    assert response.headers["Content-Type"].startswith("text/plain") and "X-Consul-Index" not in response.headers


def timed(read):
    began = time.monotonic()
    return read(), time.monotonic() - began


@check("consul", quick=True)
def documents_and_names(bed):
    store = Store(bed, {"a/text": 'größe "1"\n', "a/json": b'{"n": 1.10}', "a/empty": "", "a/b/c": 7,
                        "config/shop-dev/db/pool": 8})
    tree = {"a/b/c": "7", "a/empty": "", "a/json": '{"n":1.10}', "a/text": 'größe "1"\n'}
    assert values(store.get("a?recurse")) == tree
    assert store.get("a/empty").json()[0]["Value"] is None
    assert store.get("a%2Ftext?raw").body.decode() == tree["a/text"]
    assert store.get("a/?keys&separator=/").json() == ["a/b/", "a/empty", "a/json", "a/text"]
    assert values(store.get("/a//b/c")) == {"a/b/c": "7"}
    assert values(store.get("config/shop,dev/?recurse")) == {"config/shop,dev/db/pool": "8"}
    assert values(store.get("config/shop,dev/db/pool")) == {"config/shop,dev/db/pool": "8"}

    assert values(store.call("/v1/kv/prod/a/?recurse")) == {f"prod/{key}": text for key, text in tree.items()}
    assert store.call("/v1/kv/prod?keys&separator=/").json() == ["prod/"]
    assert store.call("/v1/kv/prod/?keys&separator=/").json() == ["prod/a/", "prod/config/"]
    for absent in "a", "a/text/", "a/../a/text", "a/%00", "b?recurse", "a/_?keys", "_" * 2000 + "a/?recurse":
        response = store.get(absent)
        assert (response.status, response.body) == (404, b"") and index(response) > 0, (absent, str(response))

    store.project.environment("eu", base="prod")
    store.project.put("eu", "a/json", {"m": 2}, mode="merge")
    assert store.call("/v1/kv/eu/a/json?raw").json() == {"n": 1.1, "m": 2}
    wait_until(lambda: store.call("/v1/status/leader").json() == bed.address, "no leader is named", EVENTUALLY_S)
    readers = bed.change("GET", f"{store.project.path}/environments/prod/instances").json()["silent_readers"]
    assert [reader["dialect"] for reader in readers] == ["consul"], readers


@check("consul", quick=True)
def credentials_and_refusals(bed):
    store, other = Store(bed, {"a/x": "canary", "b/x": "canary", "b/y": "y"}), Store(bed)
    path = f"{store.base}/v1/kv/a/x"
    for response in (bed.call("GET", path, key=store.key), bed.call("GET", f"{path}?token={store.key}"),
                     bed.call("GET", f"{path}?token=", headers={"X-Consul-Token": store.key}, key="of-a-proxy")):
        assert values(response) == {"a/x": "canary"}
    refused(bed.call("GET", path), 403, "ACL not found")
    refused(store.get("a/x", "wrong"), 403, "ACL not found")
    refused(store.get("a/x", other.key), 403, "")
    refused(store.call("/v1/kv/prod/a/x", bed.admin_key), 400, "belongs to no project")
    refused(store.call("/v1/kv/absent/a/x"), 403, "first segment")
    refused(store.call("/v1/kv/Not,one/a?recurse"), 403, "first segment")
    refused(store.call("/v1/kv/?recurse"), 400, "Missing environment")
    refused(store.call(f"{store.base}-absent/v1/kv/a/x"), 403, "does not exist")
    refused(store.call("/compat/consul/absent/prod/v1/kv/a/x", bed.admin_key), 403, "does not exist")
    refused(store.call(f"/compat/consul/{store.project.name}/v1/kv/a/x"), 400, "{environment}")
    refused(store.get("%ff"), 400, "UTF-8")
    for method, endpoint in [("PUT", "kv/prod/a/x"), ("PUT", "kv/prod/a/x?acquire=1"), ("DELETE", "kv/prod/a/x"),
                             ("PUT", "txn"), ("PUT", "session/create")]:
        refused(store.call(f"/v1/{endpoint}", method=method), 405, "only reads")
    for endpoint in "catalog/services", "health/service/web", "session/list":
        refused(store.call(f"/v1/{endpoint}"), 400, "no catalogue")

    scoped = store.project.api_key(key_prefixes=["b/y"])
    part, whole = store.get("?recurse", scoped), store.get("b/y?recurse", scoped)
    assert values(part) == values(whole) == {"b/y": "y"}
    assert part.headers["X-Consul-Results-Filtered-By-ACLs"] == "true"
    assert "X-Consul-Results-Filtered-By-ACLs" not in whole.headers
    assert store.get("?keys&separator=/", scoped).json() == ["b/"]
    for name in "b/x", "b/absent", "a/?recurse", "_a/x", "a/":
        refused(store.get(name, scoped), 403, "Permission denied")
    refused(store.get("a/x", store.project.api_key(["config:flag:evaluate"])), 403, "Permission denied")
    assert not any(store.key in node.log.read_text() for node in bed.nodes), "a log has the API key"


@check("consul", quick=True)
def blocking_queries(bed):
    store = Store(bed, {"a/x": "one", "a/y": "one"})
    bed.use_leader()

    def released(name, change, asked=None):
        """The response to a query that is waiting when the change is made."""
        with ThreadPoolExecutor() as pool:
            response = pool.submit(store.get, f"{name}&wait=10m&index={asked or index(store.get(name))}")
            store.until_blocked()
            revision = change()
            assert index(response.result()) == revision, str(response.result())
            store.until_blocked(0)
            return response.result()

    def after_another(key, text):
        store.put("other", text)
        return store.put(key, text)

    assert values(released("a/x?", lambda: after_another("a/x", "two"))) == {"a/x": "two"}
    assert values(released("a/?recurse&stale", lambda: store.project.delete("prod", "a/y"))) == {"a/x": "two"}
    assert values(released("new?", lambda: after_another("new", "three"))) == {"new": "three"}
    assert released("new?", lambda: store.project.delete("prod", "new")).status == 404
    assert released("empty/?recurse", lambda: store.put("other", "four")).status == 404
    assert values(released("a/x?stale", lambda: after_another("a/x", "five"), FOREIGN)) == {"a/x": "five"}

    for name in "a/x?", "a/?keys", "absent?stale", "absent/?recurse":
        current = index(store.get(name))
        for asked in current, current + 1, FOREIGN:
            response, took = timed(lambda query=f"{name}&index={asked}&wait=0.1s50ms": store.get(query))
            assert took >= 0.14 and index(response) == current, (name, asked, took, str(response))

    with ThreadPoolExecutor() as pool:
        response = pool.submit(store.get, f"a/x?index={FOREIGN}")
        store.until_blocked()
        key = bed.change("GET", f"{store.project.path}/api-keys").json()["items"][0]["id"]
        bed.change("DELETE", f"{store.project.path}/api-keys/{key}")
        refused(response.result(), 403, "ACL not found")


@check("consul", quick=True)
def no_leader(bed):
    store = Store(bed, {"a": "one"})
    with bed.without_leader(), ThreadPoolExecutor(8) as pool:
        wait_until(lambda: store.get("a?stale").headers["X-Consul-KnownLeader"] == "false", "a leader stays known",
                   EVENTUALLY_S)
        stale = store.get("a?stale")
        assert values(stale) == {"a": "one"} and int(stale.headers["X-Consul-LastContact"]) > 0
        assert store.call("/v1/status/leader").json() == ""
        names = ["a", "absent", "absent?recurse&consistent", "a?max_stale=1s", f"a?stale&index={index(stale) + 1000}"]
        for response in pool.map(store.get, names):
            refused(response, 429, "No cluster leader")
            assert response.headers["Retry-After"] == "1"
        response, took = timed(lambda: store.get(f"a?stale&index={index(stale)}&wait=150ms"))
        assert took >= 0.14 and values(response) == {"a": "one"}


@check("consul")
def a_stopping_node_ends_its_waits(bed):
    store, leader = Store(bed, {"a": "one"}), bed.use_leader()
    with ThreadPoolExecutor() as pool:
        response = pool.submit(store.get, f"a?index={index(store.get('a'))}")
        store.until_blocked()
        leader.stop()
        assert values(response.result()) == {"a": "one"}


@check("consul")
def a_long_wait_is_shortened(bed):
    store = Store(bed, {"a": "one"})
    response, took = timed(lambda: store.get(f"a?index={index(store.get('a'))}&wait=10m"))
    assert values(response) == {"a": "one"} and took >= 60, took


@check("consul")
def a_node_that_is_behind_returns_no_older_value(bed):
    store, leader = Store(bed, {"a": "0"}), bed.use_leader()
    follower = next(node for node in bed.nodes if node is not leader)
    answered = 0
    for text in "12345":
        bed.settle()
        with Connection(follower.url, store.key) as connection:
            follower.process.send_signal(signal.SIGSTOP)
            try:
                revision = store.put("a", text)
                connection.http.request("GET", f"/v1/kv/prod/a?raw&stale&wait=1ns&index={revision}",
                                        headers={"X-Consul-Token": store.key})
            finally:
                follower.process.send_signal(signal.SIGCONT)
            response = connection.http.getresponse()
            assert response.status == 429 or response.read().decode() == text, response.status
            answered += response.status == 200
    assert answered, "the node never caught up"


@check("consul")
def a_prefix_that_is_too_large_is_refused(bed):
    store = Store(bed, {f"large/{number}": "x" * 1_000_000 for number in range(17)})
    refused(store.get("large/?recurse"), 400, "longer prefix")
    assert len(store.get("large/?keys").json()) == 17
    assert {len(text) for text in values(store.get("large/1?recurse")).values()} == {1_000_000}


@check("consul")
def a_single_node_knows_its_leader(bed):
    folder, port = bed.folder() / "dev", free_port(bed.nodes[0].port + 200, [0, 1000])
    with bed.start([bed.program, "dev", "--nodes", 1, "--port", port, "--data-dir", folder]) as server:
        server.until(lambda: (folder / "dev.json").exists() and (folder / "dev.json").read_text(), "it does not start")
        with Connection(f"http://127.0.0.1:{port}", json.loads((folder / "dev.json").read_text())["api_key"]) as node:
            node.expect("POST", "/api/v1/projects", {"name": "alone"})
            path = "/compat/consul/alone/default/v1/kv/a?stale"
            # The query outlasts the silence after which a node of a larger cluster has lost its leader.
            response = node.call("GET", f"{path}&index={index(node.call('GET', path))}&wait=4s")
            assert (response.status, response.headers["X-Consul-KnownLeader"]) == (404, "true"), str(response)


@check("consul", quick=True)
def an_exact_read_changes_no_name(bed):
    project = bed.project()
    project.put("default", "web/a", 1)
    key = project.api_key()
    for root in "/v1/kv/default", f"/compat/consul/{project.name}/default/v1/kv":
        for name, status in [("web/a.", 200), ("web/a.?exact", 404), ("web/a?exact", 200),
                             ("_web/?recurse&exact", 404), ("web/?recurse&exact", 200)]:
            assert bed.call("GET", f"{root}/{name}", key=key).status == status, name
