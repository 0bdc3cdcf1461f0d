"""Sends the same seeded requests to a real Consul and to Guardian. SEED chooses other requests.

Indexes are compared by their behaviour, not by their numbers. Of a refusal, only the status is compared.
"""
import base64
import json
import os
import random
import subprocess
import time
from urllib.parse import quote

from bed import EVENTUALLY_S, check
from connection import Connection
from consul.programs import consul
from consul.store import Store, index, real_consul, values

SEED = int(os.environ.get("SEED", 1))
CHANGES, READS_PER_CHANGE = 120, 25
SEGMENTS = ["a", "ab", "a-b", "a.b", "B", "b+1", "x:y@z~0", "0"]
DOCUMENTS = ["", "text", "größe \"<&>\" \U0001f600\n", "a: 1\nb:\n\t- \0", "7", 7, -0.5, 10**20, True, None, [], {},
             {"a": [1, {"b": None}], "ü": "\n"}, "long " * 500]
FORMS = ["", "", "raw", "raw=false", "recurse", "recurse=1", "recurse&raw", "keys", "keys=True&recurse", "keys&raw",
         "keys&separator=/", "keys&separator=%2F", "keys&separator=", "keys&separator=b", "keys&separator=/a",
         "keys&separator=+", "keys&separator=%2B", "keys&separator=%C3%BC", "separator=/", "recurse&separator=/"]
OPTIONS = ["stale", "stale=", "stale=false", "consistent", "cached", "pretty", "dc=dc1", "dc=", "unknown=1", "index=0",
           "index=", "index=1", "index=x", "index=-1", "index=%2B1", "index=1.0", f"index={2**64}", "max_stale=1h",
           "max_stale=0", "max_stale=-1s", "max_stale=x", "ns=team", "ns=", "wait=",
           *(f"wait={quote(text)}" for text in [
               "0", "-0", "5", "s", "1d", "1S", "-1s", "+1s", "--1s", ".5s", "5.s", ".s", "1.2.3s", "1e3s", "1h2m3.5s",
               "1s2", "1 s", "60000ms", "1us", "1µs", "1μs", "1ns", "2562047h", "2562048h", "-"])]
HEADERS = "X-Consul-KnownLeader", "X-Consul-LastContact", "X-Consul-Results-Filtered-By-ACLs"


def stored(document):
    """The bytes that Consul has for a document."""
    text = document if isinstance(document, str) else json.dumps(document, separators=(",", ":"), ensure_ascii=False)
    return text.encode()


def comparable(response, query):
    """What must be equal. The index of each entry is replaced by its rank."""
    if response.status not in (200, 404):
        return response.status
    switches = {part.partition("=")[0] for part in query}
    body, media_type = response.body, response.headers["Content-Type"]
    if response.status == 200 and ("raw" not in switches or switches & {"keys", "recurse"}):
        body = response.json()
        if "keys" not in switches:
            order = sorted(entry["ModifyIndex"] for entry in body)
            assert order[-1] <= index(response) and all(0 < one["CreateIndex"] <= one["ModifyIndex"] for one in body)
            body = [entry | {"ModifyIndex": order.index(entry["ModifyIndex"]), "CreateIndex": 0} for entry in body]
    elif response.status == 200:
        # Consul 1.7 guesses the media type of a raw value.
        media_type = None
    headers = {name: response.headers[name] for name in HEADERS}
    if switches & {"stale", "max_stale"}:
        headers["X-Consul-LastContact"] = headers["X-Consul-LastContact"].isdigit()
    return response.status, media_type, headers, index(response) > 0, body


class Twins:
    """The same keys in Consul, below `prod/`, and in the environment `prod`."""

    def __init__(self, bed, url):
        self.random, self.store, self.documents = random.Random(SEED), Store(bed), {}
        leader = bed.use_leader()
        self.real, self.ours = Connection(url), Connection(leader.url, self.store.key)

    def key(self):
        return "/".join(self.random.choices(SEGMENTS, k=self.random.randint(1, 3)))

    def name(self, query):
        """A key or a prefix, which mostly exists. No key ends with a mark: Guardian reads that as the import does."""
        key = self.random.choice([*self.documents, self.key()])
        name = self.random.choice([key, key, key + "/", key[:self.random.randrange(len(key))], self.key()])
        return name if any(part.startswith(("keys", "recurse")) for part in query) else name.rstrip("._:@+~-")

    def change(self):
        key = self.random.choice([self.key(), self.random.choice([*self.documents, self.key()])])
        if key in self.documents and self.random.random() < 0.5:
            del self.documents[key]
            self.store.project.delete("prod", key)
            self.real.expect("DELETE", f"/v1/kv/prod/{quote(key)}")
        else:
            document = self.random.choice([one for one in DOCUMENTS if stored(one) != self.documents.get(key)])
            self.documents[key] = stored(document)
            self.store.put(key, json.dumps(document, ensure_ascii=False).encode())
            self.real.expect("PUT", f"/v1/kv/prod/{quote(key)}", stored(document))

    def path(self, name):
        return "/v1/kv/" + quote(f"prod/{name}", safe=self.random.choice(["", "/", "/:@+~"]))

    def read(self, path):
        return [side.call("GET", path) for side in (self.real, self.ours)]


@check("consul")
def reads_equal_those_of_consul(bed):
    with real_consul(bed) as url:
        twins, statuses = Twins(bed, url), set()
        for _ in range(CHANGES):
            twins.change()
            for _ in range(READS_PER_CHANGE):
                options = twins.random.sample(OPTIONS, twins.random.choice([0, 0, 1, 1, 2]))
                query = [*twins.random.choice(FORMS).split("&"), *options]
                path = f"{twins.path(twins.name(query))}?{'&'.join(query)}"
                real, ours = (comparable(response, query) for response in twins.read(path))
                assert real == ours, f"seed {SEED}, {path}\nConsul:   {real}\nGuardian: {ours}"
                statuses.add(real if isinstance(real, int) else real[0])
        assert statuses == {200, 400, 404}, statuses


@check("consul")
def indexes_move_as_those_of_consul(bed):
    """Guardian's index grows exactly when Consul's does, except while nothing is found."""
    with real_consul(bed) as url:
        twins, outcomes = Twins(bed, url), set()
        for _ in range(CHANGES):
            queries = [twins.random.choice(["", "recurse", "keys"]) for _ in range(READS_PER_CHANGE // 2)]
            paths = [f"{twins.path(twins.name([query]))}?{query}" for query in queries]
            before = [twins.read(path) for path in paths]
            twins.change()
            for path, (real_before, ours_before) in zip(paths, before, strict=True):
                real, ours = twins.read(path)
                real_moved, moved = index(real) != index(real_before), index(ours) > index(ours_before)
                # Consul then has the index of the whole store, or of a deletion that it still remembers. Guardian has
                # that of the environment for a prefix, and keeps the one of a key.
                expected = not path.endswith("?") if real.status == real_before.status == 404 else real_moved
                assert moved == expected and index(ours) >= index(ours_before), f"seed {SEED}, {path}: {real}"
                outcomes.add((real.status, moved))
            for side, response in zip((twins.real, twins.ours), (real, ours), strict=True):
                began = time.monotonic()
                waited = side.call("GET", f"{path}&index={index(response)}&wait=20ms")
                assert time.monotonic() - began >= 0.019 and waited.body == response.body, f"seed {SEED}, {path}"
        assert len(outcomes) == 4, outcomes


@check("consul")
def an_imported_store_reads_back(bed):
    same = {"config/shop,dev/db/pool": b"8", "config/shop/ratio": b"1.10", "config/shop/data": b"a:\n  b: 1\n",
            "web/my page": b"007", "web/_hidden_/größe": "größe".encode(), "web/empty": b"", "web/null": b"null",
            "web/json": b'{"b":1e3,"a":[20000000000000000000]}', "web/broken": b'{"a": 1, "a": 2}'}
    changed = {"other/spaces": (b'{ "a": 1 }\n', b'{"a":1}'), "other/quoted": (b'"text"', b"text")}
    store, export = Store(bed), bed.folder() / "export.json"
    with real_consul(bed) as url, Connection(url) as real:
        for key, value in (same | {"web/": b""} | {key: pair[0] for key, pair in changed.items()}).items():
            real.expect("PUT", f"/v1/kv/{quote(key)}", value)
        export.write_bytes(subprocess.check_output([consul(), "kv", "export", f"-http-addr={url}"],
                                                   timeout=EVENTUALLY_S))
        bed.guardian("import", "--from", "consul", export, "--env", "prod", "--yes", project=store.project)
        for name in [*map(quote, same), "config/shop,dev/?recurse", "config/shop/?recurse"]:
            assert values(store.get(name)) == values(real.call("GET", f"/v1/kv/{name}")), name
    for key, (_, value) in changed.items():
        assert base64.b64decode(store.get(key).json()[0]["Value"]) == value, key
    assert store.get("web/?keys").json() == ["web/broken", "web/empty", "web/hidden/gr--e", "web/json", "web/my-page",
                                             "web/null"]
