"""Flags are checked on every way into Guardian, and stay flags on every way that moves a config."""
import json

from bed import check

BINDING = {"name": "guardian.flag"}
MERGE_PATCH = {"Content-Type": "application/merge-patch+json", "If-Match": "*"}
NDJSON = {"Content-Type": "application/x-ndjson"}


def flag(variant):
    """Serves `variant` to the plan `pro`. Any variant but `on` and `off` is a fault that no JSON Schema can find."""
    return {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "off",
            "targeting": {"if": [{"==": [{"var": "plan"}, "pro"]}, variant]}}


def put_operation(content):
    return {"op": "put", "environment": "default", "key": "cart", "expected_version": "any", "content": content,
            "schema": BINDING}


def serves(bed, project, environment="default"):
    """The variant for the plan `pro`. A config that is no flag would give the reason STATIC."""
    path = f"/compat/ofrep/{project.name}/{environment}/ofrep/v1/evaluate/flags/cart?consistency=linearizable"
    result = bed.change("POST", path, {"context": {"targetingKey": "ann", "plan": "pro"}}, retried=False).json()
    assert result["reason"] == "TARGETING_MATCH", result
    return result["variant"]


def export(bed, path):
    return bed.change("GET", f"{path}/export").body


@check("flagd", quick=True)
def bad_flags_are_refused_on_every_way_in(bed):
    project, bad = bed.project("flags"), flag("typo")
    project.environment("prod", base="default")
    project.put_flag("default", "cart", flag("on"))
    project.put("default", "plain", bad)
    cart, plain, new = (project.config_path("default", key) for key in ["cart", "plain", "new"])
    exists, is_new = {"If-Match": "*"}, {"If-None-Match": "*"}

    def refused(method, path, body, headers=None, pointer="/targeting/if/1"):
        response = bed.change(method, path, body, headers, statuses=(409, 422), retried=False)
        assert f'"{pointer}"'.encode() in response.body, f"{method} {path}: {response}"

    refused("PUT", new, {"content": bad, "schema": BINDING}, is_new)
    refused("PUT", new, {"content": flag("on") | {"state": "ON"}, "schema": BINDING}, is_new, "/state")
    refused("PUT", cart, {"content": bad}, exists)
    refused("PUT", plain, {"content": bad, "schema": BINDING}, exists)
    refused("PATCH", cart, {"variants": {"on": None}}, MERGE_PATCH)
    refused("PATCH", cart, [{"op": "replace", "path": "/targeting/if/1", "value": "typo"}],
            exists | {"Content-Type": "application/json-patch+json"})
    transaction = {"operations": [put_operation(bad)]}
    refused("POST", f"{project.path}/transactions", transaction)
    refused("POST", f"{project.path}/changes", transaction)
    refused("POST", f"{project.path}/plan-checks", {"steps": [{"transaction": transaction}]})

    layer = project.config_path("prod", "cart") + "?overwrite=true"
    refused("PUT", layer, {"mode": "merge", "content": {"variants": {"on": None}}})
    refused("PUT", layer, {"mode": "merge", "content": {"targeting": {"fractional": [["on"]]}}}, pointer="/targeting")
    # The base alone would be valid without the variant, but the layer uses it.
    bed.change("PUT", layer, {"mode": "merge", "content": {"defaultVariant": "on"}})
    refused("PATCH", cart, {"variants": {"on": None}, "targeting": None}, MERGE_PATCH, "/defaultVariant")
    assert serves(bed, project) == serves(bed, project, "prod") == "on"

    copy = bed.project("flags")
    line = {"config": {"environment": "default", "key": "cart", "schema": BINDING, "content": bad}}
    header = export(bed, project.path).splitlines()[0]
    refused("POST", f"{copy.path}/import", b"%s\n%s\n" % (header, json.dumps(line).encode()), NDJSON)
    bed.change("GET", copy.config_path("default", "cart"), statuses=(404,))


@check("flagd", quick=True)
def flags_stay_flags(bed):
    project = bed.project("flags")
    project.environment("prod")
    project.environment("canary", base="default")
    project.put_flag("default", "cart", flag("on"))
    project.put("canary", "cart", {"targeting": flag("off")["targeting"]}, mode="merge")

    copy = bed.project("flags")
    bed.change("POST", f"{copy.path}/import", export(bed, project.path), NDJSON, retried=False)
    assert (serves(bed, copy), serves(bed, copy, "canary")) == ("on", "off")
    single = bed.project("flags")
    bed.change("POST", f"{single.path}/import", export(bed, f"{project.path}/environments/default"), NDJSON,
               retried=False)
    assert serves(bed, single) == "on"

    bed.change("POST", f"{project.path}/promotions", {"from": "default", "to": "prod", "keys": ["cart"]})
    assert serves(bed, project, "prod") == "on"

    request = bed.change("POST", f"{project.path}/changes", {"operations": [put_operation(flag("off"))]})
    assert serves(bed, project) == "on"
    bed.change("POST", f"{request.headers['Location']}/apply")
    assert serves(bed, project) == "off"

    bed.change("POST", project.config_path("default", "cart") + "/rollback", {"to_version": 1}, {"If-Match": "*"})
    assert serves(bed, project) == "on"


@check("flagd", quick=True)
def a_schema_cannot_take_the_name_while_flags_exist(bed):
    project = bed.project("flags")
    project.put_flag("default", "cart", flag("on"))
    schemas, own = f"{project.path}/schemas", BINDING | {"schema": {"type": "object"}}
    assert bed.change("POST", schemas, own, statuses=(409,)).json()["code"] == "schema_exists"
    line = json.dumps({"schema": own | {"version": 1, "mode": "strict"}}).encode()
    header = export(bed, project.path).splitlines()[0]
    bed.change("POST", f"{project.path}/import", b"%s\n%s\n" % (header, line), NDJSON, (409, 422), retried=False)
    assert bed.change("GET", f"{schemas}/guardian.flag").json()["schema"]["title"] == "Feature flag"
    assert serves(bed, project) == "on"
    project.delete("default", "cart")
    bed.change("POST", schemas, own)
