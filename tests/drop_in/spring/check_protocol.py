"""What the Spring endpoint responds: the order of sources, scopes, labels, forms, refusals and limits."""
import base64
import json

from bed import check

SPRING_BOOT = {"Accept": "application/vnd.spring-cloud.config-server.v2+json"}


def basic(secret):
    return {"Authorization": "Basic " + base64.b64encode(f"user:{secret}".encode()).decode()}


class Reader:
    """Reads from a project with a new API key."""

    def __init__(self, project, **scope):
        self.project, self.secret = project, project.api_key(**scope)

    def get(self, path, headers=None, method="GET"):
        path = f"/compat/spring/{self.project.name}/{path}"
        return self.project.bed.call(method, path, None, basic(self.secret) | (headers or {}))

    def text(self, path, headers=None):
        response = self.get(path, headers)
        assert response.status == 200, f"{path}: {response}"
        return response.body.decode()

    def sources(self, path, headers=None):
        found = json.loads(self.text(path, headers))["propertySources"]
        return [(source["name"].removeprefix("guardian:"), source["source"]) for source in found]

    def refused(self, path, status, cause, headers=None, method="GET"):
        response = self.get(path, headers, method)
        assert response.status == status and cause in response.json()["message"], f"{path}: {response}"
        return response


def same(found, expected):
    assert found == expected, f"\n   found {found}\nexpected {expected}"


def layered(bed):
    """`prod` and `eu` are above `default`, and `canary` is above `prod`."""
    project = bed.project()
    for name, base in [("prod", "default"), ("eu", "default"), ("canary", "prod")]:
        project.environment(name, base=base)
    project.put("default", "application", {"shared": "base", "region": "none"})
    project.put("default", "web", {"host": "hidden", "debug": "hidden", "port": 1})
    project.put("prod", "web", {"host": "prod", "debug": None, "size": 1}, mode="merge")
    project.put("eu", "application", {"region": "eu"}, mode="merge")
    project.put("canary", "web", {"size": 2}, mode="merge")
    return project


@check("spring", quick=True)
def sources_are_in_the_order_of_spring(bed):
    project = layered(bed)
    reader = Reader(project)
    prod, eu = ("prod/web-prod", {"host": "prod", "size": 1}), ("eu/application-EU", {"region": "eu"})
    bases = [("default/web", {"port": 1}), ("default/application", {"shared": "base"})]
    same(reader.sources("web/prod,EU"), [eu, prod, *bases])
    same(reader.sources("web/EU%2Cunknown%2Cprod,default"), [prod, eu, *bases])
    canary = [("canary/web-canary", {"size": 2}), ("prod/web", {"host": "prod"})]
    same(reader.sources("web/EU,canary"), [*canary, eu, *bases])
    same(reader.sources("web/EU,canary,prod"), [*canary, eu, *bases])
    same(reader.sources("web/unknown"), reader.sources("web/default"))
    same(reader.sources("nothing/EU"), [eu, bases[1]])

    project.environment("prod-eu", base="default")
    project.put("prod-eu", "web", {"host": "both"}, mode="merge")
    for profiles in ["prod,eu", "prod,tracing,eu"]:
        same(reader.sources(f"web/{profiles}")[0], ("prod_eu/web-prod,eu", {"host": "both"}))
    same(reader.sources("web/EU,prod")[0], prod)

    for key in ["api", "team/api", "team/application"]:
        project.put("default", key, {"a": 1})
    for applications, keys in [("web,api", ["api", "web", "application"]),
                               ("team(_)api", ["team/api", "team/application"])]:
        same([name for name, _ in reader.sources(f"{applications}/default")], [f"default/{key}" for key in keys])


@check("spring", quick=True)
def the_default_profile_is_the_lowest_base_if_the_environment_default_has_nothing(bed):
    project = bed.project()
    project.environment("common", abstract=True)
    project.environment("prod", base="common")
    project.put("common", "web", {"a": 1, "spring": {"profiles": {"active": "prod"}}})
    reader = Reader(project)
    same(reader.sources("web/default", SPRING_BOOT), [
        ("common/web (at the start)", {"spring.profiles.active": "prod"}),
        ("common/web (without a profile)", {"a": 1, "spring.config.activate.on-profile": "default"}),
    ])
    project.put("default", "web", {"a": 2})
    same(reader.sources("web/default"), [("default/web", {"a": 2})])


@check("spring", quick=True)
def a_scope_hides_base_values_and_never_looks_empty(bed):
    project = layered(bed)
    project.environment("alone")
    prod = Reader(project, environments=["prod"])
    shared = ("default/application", {"shared": "base", "region": "none"})
    same(prod.sources("web/default"), [("default/web", {"port": 1}), shared])
    for path in ["web/default", "web/prod", "web/default,prod", "web-default.yml", "web-prod.properties"]:
        assert "hidden" not in prod.text(path) + prod.text(path, SPRING_BOOT), path
    for path in ["web/eu", "web/prod,eu", "web/unknown", "web-eu.json", "web/canary"]:
        prod.refused(path, 403, "")
    same(dict(Reader(project, environments=["prod", "eu"]).sources("web/default"))["default/web"]["host"], "hidden")

    alone = Reader(project, environments=["alone"])
    same(alone.sources("web/default", SPRING_BOOT), [])
    alone.refused("web/default", 403, "")
    for scope in [{"key_prefixes": ["web"]}, {"key_prefixes": ["application"]},
                  {"permissions": ["config:flag:evaluate"]}]:
        narrow = Reader(project, **scope)
        for path in ["web/default", "web/prod", "web/unknown"]:
            narrow.refused(path, 403, "", SPRING_BOOT)
    same(Reader(project, key_prefixes=["web", "application"]).sources("web/prod"), prod.sources("web/prod"))


@check("spring", quick=True)
def a_label_is_a_revision_or_the_present(bed):
    project = bed.project()
    for name in ["old", "new"]:
        project.environment(name)
    project.environment("prod", base="old")
    project.put("new", "web", {"a": "new"})
    first = project.put("old", "web", {"a": "old"})
    bed.change("PATCH", f"{project.path}/environments/prod", {"base": "new"}, {"If-Match": "*"})
    reader = Reader(project)
    same(reader.sources(f"web/prod/{first}"), [("old/web", {"a": "old"})])
    same(reader.text(f"{first}/web-prod.properties"), "a: old\n")
    version = json.loads(reader.text("web/prod"))["version"]
    for label in ["main", "master", "", version]:
        same(reader.sources(f"web/prod/{label}"), [("new/web", {"a": "new"})])
    for label in ["develop", "feature(_)x", "feature%2Fx", first - 1, 2**62, 2**70]:
        reader.refused(f"web/prod/{label}", 404, "no such label")


@check("spring", quick=True)
def values_keep_their_text_in_all_forms(bed):
    project = bed.project()
    project.put("default", "my-web", b'''{"n": {"a": 1.10, "b": 12345678901234567890}, "none": null, "list": [],
        "map": {"/a.b": "no", "x.y": {}}, "log": {"a": 1, "a.b": 2}, "to": [{"url": "${n.b}\\n${no:\xc3\xbc}"}]}''')
    project.put("default", "text", "plain")
    reader = Reader(project)
    flat = ('{"n.a":1.10,"n.b":12345678901234567890,"none":"","list":"","map[/a.b]":"no","log.a":1,"log.a.b":2,'
            '"to[0].url":"${n.b}\\n${no:ü}"}')
    assert flat in reader.text("my-web/default"), reader.text("my-web/default")
    same(reader.text("my-web-default.json"),
         '{"n":{"a":1.10,"b":12345678901234567890},"none":"","list":"","map":{"/a.b":"no"},"log":{"a":1,"a.b":2},'
         '"to":[{"url":"12345678901234567890\\nü"}]}')
    same(reader.text("main/my-web-default.properties"),
         "n.a: 1.10\nn.b: 12345678901234567890\nnone: \nlist: \nmap[/a.b]: no\nlog.a: 1\nlog.a.b: 2\n"
         "to[0].url: 12345678901234567890\\n\\u00fc\n")
    same(reader.text("my-web-default.yaml?resolvePlaceholders=false&brackets=true"),
         "'n':\n  a: 1.10\n  b: 12345678901234567890\nnone: ''\nlist: ''\nmap[/a.b]: 'no'\nlog:\n  a: 1\n  a.b: 2\n"
         "to:\n- url: |-\n    ${n.b}\n    ${no:ü}\n")
    same(reader.sources("text/default"), [("default/text", {"document": "plain"})])
    same(reader.text("text-default.yml"), "plain\n")


@check("spring", quick=True)
def maps_stay_whole_for_readers_that_are_not_spring(bed):
    project = bed.project()
    keys = {"app": 1, "team/owner": 2, "a b": {"größe": 3}, "/a.b": 4, "%2E": 5, "page[size]": 6, "a-b": 7, "AB": 8}
    document = {"labels": keys, "list": [keys]}
    project.put("default", "web", document | {"owner": "${labels[team/owner]}"})
    project.put("default", "net", {"app": {"Logging:LogLevel": {"A\\.B": ["x"]}}})
    reader = Reader(project)
    same(json.loads(reader.text("web-default.json")), document | {"owner": "2"})
    assert reader.text("web-default.yml").startswith("labels:\n  app: 1\n  team/owner: 2\n")
    flat = bed.call("GET", f"/compat/steeltoe/{project.name}/net/default", key=project.api_key()).json()
    same(flat["propertySources"][0]["source"], {"app.Logging:LogLevel.A\\.B[0]": "x"})


@check("spring", quick=True)
def refusals_name_their_cause(bed):
    project = layered(bed)
    reader, path = Reader(project), f"/compat/spring/{project.name}/web/prod"
    for headers in [{}, basic("wrong"), basic("a\nb"), {"Authorization": "Basic Og=="}, {"Authorization": "Basic ?"}]:
        response = bed.call("GET", path, None, headers)
        assert response.status == 401 and response.headers["WWW-Authenticate"].startswith("Basic "), response
    for headers in [{"Authorization": f"Bearer {reader.secret}"}, {"X-Config-Token": reader.secret}]:
        same(bed.call("GET", path, None, headers).status, 200)
    same(bed.call("GET", path, None, basic(bed.project().api_key())).status, 403)
    same(reader.get("/web/prod/", method="HEAD").status, 200)
    for method in ["POST", "PUT", "PATCH", "DELETE"]:
        same(reader.refused("web/prod", 405, "only reads", method=method).headers["Allow"], "GET, HEAD")
    reader.refused("encrypt", 405, "does not encrypt", method="POST")
    for path, status, cause in [
        ("encrypt/status", 400, "does not encrypt"),
        ("web/prod/main/nginx.conf", 400, "plain files"),
        ("web/prod/nginx.conf?useDefaultLabel", 400, "plain files"),
        ("", 404, "APPLICATION/PROFILES"),
        ("main/web.yml", 404, "APPLICATION/PROFILES"),
        ("my%20web/prod", 400, "named by its config"),
        ("%ff/prod", 400, "not UTF-8"),
        ("web/,", 400, "1 to 32 profiles"),
        ("web/" + ",".join(f"p{at}" for at in range(33)), 400, "1 to 32 profiles"),
        ("web-prod.yml?resolvePlaceholders=maybe", 400, "true or false"),
    ]:
        reader.refused(path, status, cause)


@check("spring", quick=True)
def small_documents_cannot_make_large_responses(bed):
    project = bed.project()
    project.put("default", "circular", {"a": "${b}", "b": "${a}"})
    project.put("default", "wide", {"n" * 100_000: [0] * 1000})
    project.put("default", "large", {"n" * 1000: [0] * 1000})
    project.put("default", "deep", {"a." * 1000 + "a": 1})
    reader = Reader(project)
    reader.refused("wide/default", 413, "exceed the limit")
    reader.refused("circular-default.properties", 400, "circular")
    reader.refused("deep-default.yml", 400, "more than 128 parts")
    same(len(reader.sources("large/default")[0][1]), 1000)
    same(reader.text("circular-default.json?resolvePlaceholders=false"), '{"a":"${b}","b":"${a}"}')


@check("spring")
def the_work_for_placeholders_is_bounded(bed):
    project = bed.project()
    doubling = {f"v{at}": f"${{v{at + 1}}}${{v{at + 1}}}" for at in range(30)}
    project.put("default", "doubling", doubling | {"v30": ""})
    project.put("default", "unclosed", {"a": "${" * 20_000})
    reader = Reader(project)
    for path in ["doubling-default.json", "unclosed-default.yml"]:
        reader.refused(path, 413, "exceed the limit")


@check("spring", quick=True)
def reads_continue_without_a_leader(bed):
    reader = Reader(layered(bed), environments=["prod"])
    expected = reader.sources("web/prod")
    with bed.without_leader():
        same(reader.sources("web/prod"), expected)
