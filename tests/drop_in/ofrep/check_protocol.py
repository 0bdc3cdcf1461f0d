"""The requests and responses of OFREP: evaluation, entity tags, permissions and refusals."""
import contextlib
import http.client
import json

from bed import EVENTUALLY_S, check
from nodes import wait_until

from .flags import EVALUATOR, PRO, banner, base, bulk, flag, refused, single, values


@check("ofrep", quick=True)
def evaluates_flags_and_configs(bed):
    project = bed.project()
    project.environment("prod", base="default")
    project.put_flag("default", "web/banner", banner("one"))
    project.put_flag("default", "off", flag({"on": True}, "on", state="DISABLED"))
    project.put_flag("default", "broken", flag({"a": 1}, "a", targeting={"var": "plan"}))
    project.put("default", "exact", b'{"big":12345678901234567890,"float":1.10}')
    project.put("default", "lookalike", banner("unbound"))
    key = project.api_key()

    matched = {"key": "web/banner", "value": "one", "reason": "TARGETING_MATCH", "variant": "pro",
               "metadata": {"team": "web"}}
    for name in "web/banner", "web%2Fbanner":
        assert single(project, key, name).json() == matched
    off = {"key": "off", "reason": "DISABLED", "variant": "", "metadata": {}}
    assert single(project, key, "off").json() == off
    assert single(project, key, "exact").body == (b'{"key":"exact","value":{"big":12345678901234567890,"float":1.10},'
                                                  b'"reason":"STATIC","variant":"static","metadata":{}}')
    assert single(project, key, "lookalike").json()["value"] == banner("unbound")
    broken = single(project, key, "broken")
    assert (broken.status, broken.json()["errorCode"]) == (400, "GENERAL") and broken.json()["errorDetails"], broken
    names = ["broken", "exact", "lookalike", "off", "web/banner"]
    assert bulk(project, key).json()["flags"] == [single(project, key, name).json() for name in names]

    # No Content-Type, no context, and a base URL that ends with a slash.
    for body in b"", b"{}", b'{"context":null}':
        with contextlib.closing(http.client.HTTPConnection(bed.address, timeout=EVENTUALLY_S)) as connection:
            connection.request("POST", f"{base(project)}//ofrep/v1/evaluate/flags/web/banner", body, {"X-API-Key": key})
            assert json.load(connection.getresponse()) == matched | {"value": "plain", "variant": "plain",
                                                                     "reason": "DEFAULT"}

    # A parsed flag is not served after a change of any of its layers.
    def inherited():
        return single(project, key, "web/banner?consistency=linearizable", environment="prod").json()["value"]

    assert inherited() == "one"
    project.put_flag("default", "web/banner", banner("two"))
    assert inherited() == "two"
    project.put("prod", "web/banner", {"variants": {"pro": "three"}}, mode="merge")
    assert inherited() == "three"


@check("ofrep", quick=True)
def the_entity_tag_covers_context_revisions_and_time(bed):
    project = bed.project()
    project.put_flag("default", "banner", banner("one"))
    key = project.api_key(EVALUATOR)
    etag = bulk(project, key).headers["ETag"]
    project.put("default", "other", 1)
    for node in bed.nodes:
        bed.settle()
        found = node.call(key, "POST", f"{base(project)}/ofrep/v1/evaluate/flags", {"context": PRO})
        assert found.headers["ETag"] == etag, node.name
    for known in etag, f'"other", W/{etag}':
        unchanged = bulk(project, key, etag=known)
        assert (unchanged.status, unchanged.body, unchanged.headers["ETag"]) == (304, b"", etag), unchanged
    assert values(bulk(project, key, PRO | {"plan": "free"}, etag)) == {"banner": "plain"}
    assert values(bulk(project, key, etag=etag, query="?flagConfigEtag=newer")) == {"banner": "one"}
    project.delete("default", "banner")
    bed.settle()
    assert values(bulk(project, key, etag=etag)) == {}

    even = {"==": [{"%": [{"var": "$flagd.timestamp"}, 2]}, 0]}
    project.put_flag("default", "clock", flag({"even": 0, "odd": 1}, "odd", targeting={"if": [even, "even", "odd"]}))
    bed.settle()
    seen = [bulk(project, key)]
    wait_until(lambda: seen.append(bulk(project, key, etag=seen[0].headers["ETag"])) or seen[-1].status != 304,
               "304 hides a rule that reads the time", EVENTUALLY_S, 0.1)
    assert values(seen[-1]) == {"clock": 1 - values(seen[0])["clock"]}


@check("ofrep", quick=True)
def the_prepared_flags_follow_every_kind_of_change(bed):
    project = bed.project()
    project.environment("other")
    project.environment("prod", base="default")
    project.put_flag("default", "banner", banner("one"))
    project.put_flag("other", "cart", banner("other"))
    public, reader = project.api_key(EVALUATOR), project.api_key()

    def served(key=public):
        return values(bulk(project, key, query="?consistency=linearizable", environment="prod"))

    assert served() == {"banner": "one"}
    project.put_flag("default", "banner", banner("two"))
    assert served() == {"banner": "two"}
    project.put("prod", "banner", {"variants": {"pro": "three"}}, mode="merge")
    assert served() == {"banner": "three"}
    project.delete("prod", "banner")
    assert served() == {"banner": "two"}
    bed.change("PATCH", f"{project.path}/environments/prod", {"base": "other"}, {"If-Match": "*"})
    assert served() == {"cart": "other"}

    # Callers with other rights share neither the configs nor the secret values.
    project.put("prod", "plain", banner("unbound"))
    assert (served(reader)["plain"], served()) == (banner("unbound"), {"cart": "other"})
    project.put_flag("prod", "plain", banner("unbound"))
    project.put("prod", "hidden", banner("s3cr3t"), schema={"name": "guardian.flag"}, secrets=["/variants/pro"])
    trusted = project.api_key([*EVALUATOR, "config:secret:read"])
    assert served(trusted) == {"cart": "other", "hidden": "s3cr3t", "plain": "unbound"}
    assert served() == {"cart": "other", "hidden": None, "plain": "unbound"}


@check("ofrep", quick=True)
def a_key_sees_only_its_flags(bed):
    project = bed.project()
    project.environment("prod")
    for name in "web/banner", "admin/banner":
        project.put_flag("default", name, banner("one"))
    project.put("default", "web/database", "private")
    public = project.api_key(EVALUATOR, key_prefixes=["web/"], environments=["default"])

    assert values(bulk(project, public)) == {"web/banner": "one"}
    for name in "web/database", "web/absent":
        refused(single(project, public, name), 404, "FLAG_NOT_FOUND", "config_not_found")
    for name in "admin/banner", "admin/absent":
        refused(single(project, public, name), 403, "GENERAL", "forbidden")
    refused(bulk(project, public, environment="prod"), 403, "GENERAL", "forbidden")
    refused(bulk(bed.project(), public), 403, "GENERAL", "forbidden")
    scope = f"(the API key is limited to project {project.name}; environments default; key prefixes web/)"
    for mistyped in bulk(project, public, environment="prdo"), bulk(bed.project(), public):
        assert mistyped.json()["errorDetails"].endswith(f"does not cover this resource {scope}"), mistyped

    # Only a key that can do nothing else is ever put into a URL.
    assert public in bulk(project, public).json()["eventStreams"][0]["endpoint"]["requestUri"]
    stronger = [["config:document:read"], [*EVALUATOR, "config:document:write"]]
    for key in [*map(project.api_key, stronger), bed.admin_key]:
        found = bulk(project, key)
        assert "web/banner" in values(found) and "eventStreams" not in found.json(), found


@check("ofrep", quick=True)
def only_a_missing_flag_is_not_found(bed):
    project = bed.project()
    project.put("default", "name", "shop")
    key, flags = project.api_key(), f"{base(project)}/ofrep/v1/evaluate/flags"
    absent = single(project, key, "no%2Fflag")
    refused(absent, 404, "FLAG_NOT_FOUND", "config_not_found")
    assert absent.json()["key"] == "no/flag"
    for body in {"targetingKey": "ann"}, {"context": {"targetingKey": 7}}:
        assert bed.call("POST", f"{flags}/name", body, key=key).json()["errorCode"] == "INVALID_CONTEXT", body
    for suffix in "", "/name":
        for path, code in [(flags.replace("/default/", "/nowhere/"), "environment_not_found"),
                           (flags.replace(project.name, "nothing"), "project_not_found"),
                           (flags.replace("/default/", "/"), "route_not_found"),
                           (flags.replace("/default/", "//"), "invalid_parameter")]:
            refused(bed.call("POST", path + suffix, {}, key=bed.admin_key), 400, "GENERAL", code)
        for wrong in None, "gdn_wrong":
            refused(bed.call("POST", flags + suffix, {}, key=wrong), 401, "GENERAL", "unauthenticated")
        refused(bed.call("POST", f"{flags}{suffix}?key={key}", {}), 401, "GENERAL", "unauthenticated")
        refused(bed.call("POST", f"{flags}{suffix}?consistency=soon", {}, key=key), 400, "GENERAL", "invalid_parameter")
        written = bed.call("PUT", flags + suffix, key=key)
        refused(written, 405, "GENERAL", "method_not_allowed")
        assert written.headers["Allow"] == "POST"
        for body, code in [(b"{", "invalid_json"), (b"[{}]", "invalid_json"), (b'{"context":"\xff"}', "invalid_json"),
                           ({"context": []}, "invalid_body"), ({"context": {"a": "x" * 33_000}}, "body_too_large")]:
            refused(bed.call("POST", flags + suffix, body, key=key), 400, "INVALID_CONTEXT", code)
    for name in "", "a%20b", "%ff", "a%22b":
        refused(single(project, key, name), 400, "GENERAL", "invalid_parameter")


@check("ofrep", quick=True)
def flags_are_served_without_a_leader(bed):
    project = bed.project()
    project.put_flag("default", "banner", banner("one"))
    key = project.api_key(EVALUATOR)
    with bed.without_leader():
        assert single(project, key, "banner").json()["value"] == "one"
        assert values(bulk(project, key)) == {"banner": "one"}
        strict = single(project, key, "absent?consistency=linearizable")
        assert (strict.status, strict.json()["errorCode"]) == (503, "GENERAL"), strict
        assert strict.headers["Retry-After"].isdigit(), strict.headers
        assert values(bulk(project, key, query="?flagConfigEtag=any")) == {"banner": "one"}


@check("ofrep", quick=True)
def the_work_of_a_bulk_evaluation_is_bounded(bed):
    project = bed.project()
    costly = {"if": [{"or": [{"in": [str(number), {"var": "text"}]} for number in range(200)]}, "on", "off"]}
    for number in range(20):
        project.put_flag("default", f"costly/{number}", flag({"on": True, "off": False}, "off", targeting=costly))
    key, large = project.api_key(EVALUATOR), {"text": "x" * 30_000}
    assert list(values(bulk(project, key, {"text": "0"})).values()) == [True] * 20
    assert list(values(bulk(project, key, {"text": "0" * 30_000})).values()) == [True] * 20
    assert "send a smaller context" in single(project, key, "costly/0", large).json()["errorDetails"]
    found = bulk(project, key, large)
    refused(found, 400, "GENERAL", "invalid_parameter")
    assert "too much work" in found.json()["errorDetails"], found


@check("ofrep", quick=True)
def the_root_serves_the_only_environment_of_the_key(bed):
    project = bed.project()
    for environment in "prod", "qa":
        project.environment(environment)
        project.put_flag(environment, "banner", banner(environment))

    def at_root(name, **scope):
        key = project.api_key(EVALUATOR, **scope)
        return bed.call("POST", f"/ofrep/v1/evaluate/flags{name}", {"context": PRO}, key=key)

    assert at_root("/banner", environments=["prod"]).json()["value"] == "prod"
    assert values(at_root("", environments=["qa"])) == {"banner": "qa"}
    refused(at_root("/banner", environments=["prod", "qa"]), 400, "GENERAL", "invalid_parameter")
    refused(at_root("/banner"), 400, "GENERAL", "invalid_parameter")
