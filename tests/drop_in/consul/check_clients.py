"""The real clients of Consul: each passes the scenario, and none takes a failure for an empty store."""
import json
import os
import subprocess
import sys

from bed import EVENTUALLY_S, HERE, check
from consul import programs
from consul.store import Store

JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


def run(command, env):
    return subprocess.run(command, env=os.environ | env, capture_output=True, text=True, timeout=EVENTUALLY_S)


@check("consul", package=f"py-consul {programs.PY_CONSUL}", quick=True)
def python_client(bed):
    store = Store(bed)
    env = store.variables() | {"PYTHONPATH": str(programs.python_packages())}
    bed.scenario([sys.executable, HERE / "consul/follow.py", "prod/shop/greeting"],
                 lambda text: store.put("shop/greeting", text), env)


@check("consul", quick=True)
def python_client_gets_a_secret_or_an_error(bed):
    store = Store(bed)
    store.project.put("prod", "password", "hunter1", secrets=[""])
    holder = store.project.api_key(["config:document:read", "config:secret:read"])
    env = store.variables() | {"PYTHONPATH": str(programs.python_packages())}
    command = [sys.executable, HERE / "consul/follow.py", "prod/password"]
    with bed.start(command, env | {"CONSUL_HTTP_TOKEN": holder}) as client:
        client.until(lambda: "value hunter1" in client.output(), "the client gets no plaintext")
    with bed.start(command, env) as client:
        client.until(lambda: "config:secret:read" in client.output(), "the client is not refused")
        assert not any(line.startswith("value") for line in client.output().splitlines()), client.output()


@check("consul", package=f"consul (npm) {programs.NPM_CONSUL}")
def node_client(bed):
    store = Store(bed)
    command = ["node", HERE / "consul/follow.mjs", programs.node_modules(), f"{bed.url}{store.base}/v1"]
    bed.scenario([*command, "shop/greeting"], lambda text: store.put("shop/greeting", text), store.variables())


@check("consul", package="github.com/hashicorp/consul/api 1.35.0")
def go_client(bed):
    for mode, name in ("api", "shop/greeting"), ("plan", "shop/"):
        store = Store(bed)
        bed.scenario([programs.go_clients() / "follow", mode, bed.url + store.base, name],
                     lambda text, store=store: store.put("shop/greeting", text), store.variables())


@check("consul", package="github.com/spf13/viper 1.21.0")
def viper(bed):
    store = Store(bed)
    bed.scenario([programs.go_clients() / "follow", "viper", bed.address, "prod/shop/settings"],
                 lambda text: store.put("shop/settings", {"greeting": text}), store.variables())


@check("consul", package="consul-template 0.41.1")
def consul_template(bed):
    store, folder = Store(bed, {"db/host": "db1", "db/pool": {"size": 8}, "db/replica/host": "db2"}), bed.folder()
    (folder / "in").write_text("""value {{ key "shop/greeting" }}
ls {{ range ls "db" }}{{ .Key }} {{ end }}
tree {{ range tree "db" }}{{ .Key }} {{ end }}
size {{ (key "db/pool" | parseJSON).size }}
absent {{ keyOrDefault "shop/absent" "default" }} {{ keyExists "shop/absent" }}
""")
    command = [programs.go_clients() / "consul-template", "-template", f"{folder}/in:{folder}/out:cat {folder}/out"]
    bed.scenario(command, lambda text: store.put("shop/greeting", text), store.variables(bed.url + store.base))
    rendered = [line.strip() for line in (folder / "out").read_text().splitlines()]
    assert rendered == ["value three", "ls host pool", "tree host pool replica/host", "size 8",
                        "absent default false"], rendered


@check("consul", package=f"consul (command) {programs.CONSUL}")
def command_line(bed):
    store, consul = Store(bed, {"db/host": "db1", "db/pool": {"size": 8}}), programs.consul()
    handler = "import base64, json; print('value', base64.b64decode(json.loads(input())['Value']).decode())"
    bed.scenario([consul, "watch", "-type=key", "-key=prod/greeting", "-shell=false", sys.executable, "-c", handler],
                 lambda text: store.put("greeting", text), store.variables())

    def printed(*arguments):
        done = run([consul, *arguments], store.variables())
        return done.returncode, done.stdout + done.stderr

    assert printed("kv", "get", "prod/db/host") == (0, "db1\n")
    assert printed("kv", "get", "-recurse", "prod/db") == (0, 'prod/db/host:db1\nprod/db/pool:{"size":8}\n')
    assert printed("kv", "get", "-keys", "prod/") == (0, "prod/db/\nprod/greeting\n")
    assert [entry["key"] for entry in json.loads(printed("kv", "export", "prod/db")[1])] == [
        "prod/db/host", "prod/db/pool"]
    for arguments, cause in [
        (["kv", "get", "prod/absent"], "No key exists"),
        (["kv", "get", "absent/key"], "403"),
        (["kv", "put", "prod/db/host", "other"], "only reads"),
        (["kv", "delete", "prod/db/host"], "only reads"),
        (["lock", "prod/lock", "true"], "only reads"),
        (["catalog", "services"], "no catalogue"),
    ]:
        status, text = printed(*arguments)
        assert status != 0 and cause in text, (arguments, text)


def spring(store, **changed):
    """The command of an application `shop` with the profile `dev`. It keeps Spring's own keys, separator and waits."""
    settings = {"config.import": f"consul:{store.bed.address}", "cloud.consul.path": store.base,
                "cloud.consul.config.acl-token": store.key, "application.name": "shop", "profiles.active": "dev"}
    options = [f"--spring.{name}={value}" for name, value in (settings | changed).items()]
    return [*JAVA, "-cp", programs.spring_class_path(), "follow.Follow", *options]


@check("consul", package="spring-cloud-starter-consul-config 5.1.1")
def spring_cloud_consul(bed):
    store = Store(bed, {"config/shop/greeting": "hidden by the profile"})
    # Spring waits for its prefixes in turn, so the second one with keys would delay each refresh by 55 s.
    command = spring(store, **{"cloud.consul.config.watch.wait-time": 2})
    bed.scenario(command, lambda text: store.put("config/shop-dev/greeting", text))


@check("consul")
def spring_refreshes_only_for_its_own_keys(bed):
    store = Store(bed, {"config/shop/data": {"greeting": "one", "db": {"pool": 8}}})
    bed.use_leader()
    with bed.start(spring(store, **{"cloud.consul.config.format": "yaml"})) as client:
        client.until(lambda: "shared 8\nvalue one\n" in client.output(), "Spring does not read")
        store.until_blocked()
        store.put("config/other/data", {"greeting": "not for this application"})
        store.put("config/shop/data", {"greeting": "two"})
        client.until(lambda: "value two\n" in client.output(), "Spring does not refresh")
        store.until_blocked()
        store.put("config/other/data", {"greeting": "still not"})
        store.put("config/shop/data", {"greeting": "three"})
        client.until(lambda: "value three\n" in client.output(), "Spring does not refresh again")
        client.until(lambda: client.output().count("\nrefresh ") >= 2, "Spring does not report its refreshes")
        assert client.output().count("\nrefresh ") == 2, client.output()


@check("consul")
def spring_does_not_start_without_its_configuration(bed):
    store = Store(bed, {"config/shop/greeting": "one"})

    def fails(command):
        with bed.start(command) as client:
            client.until(lambda: client.process.poll() is not None or "\nvalue " in client.output(), "no outcome")
            assert client.process.poll() and "\nvalue " not in client.output(), f"it started; see {client.log}"

    fails(spring(store, **{"cloud.consul.config.acl-token": "wrong"}))
    fails(spring(store, **{"cloud.consul.path": f"{store.base}-absent"}))
    command = spring(store)
    with bed.without_leader():
        fails(command)
