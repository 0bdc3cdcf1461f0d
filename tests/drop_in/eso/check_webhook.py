"""The endpoint for the External Secrets Operator: its protocol, and the operator's own webhook provider."""
import json
import re
import subprocess
from urllib.parse import quote_plus

from bed import EVENTUALLY_S, READER, ROOT, check, sources, tool

PROVIDER = "external-secrets 0.16.2"
DOCUMENT = (b'{"db":{"host":"a\\n\\"b\\"","port":5432,"ratio":1.10},"id":12345678901234567890,"hosts":["x",{"y":1}],'
            b'"on":true,"no":null,"none":{}}')
DATA = {"db.host": 'a\n"b"', "db.port": "5432", "db.ratio": "1.10", "id": "12345678901234567890",
        "hosts": '["x",{"y":1}]', "on": "true", "no": "null", "none": "{}"}


def get(project, key, name, environment="default", headers=None):
    return project.bed.call("GET", f"/compat/eso/{project.name}/{environment}/{name}", headers=headers, key=key)


def refused(response, status, code):
    assert (response.status, response.json()["code"]) == (status, code) and response.json()["detail"], response


@check("eso", quick=True)
def serves_values_and_maps(bed):
    project = bed.project()
    first = project.put("default", "app/settings", DOCUMENT)
    key = project.api_key()
    for name in "app/settings", "app%2Fsettings?property=&revision=":
        found = get(project, key, name)
        assert found.json() == {"value": DOCUMENT.decode(), "data": DATA, "revision": first}, found
    assert get(project, key, "app/settings", headers={"If-None-Match": found.headers["ETag"]}).status == 200
    for pointer, value in [("/db/host", 'a\n"b"'), ("/db/ratio", "1.10"), ("/hosts/0", "x"), ("/no", "null")]:
        found = get(project, key, f"app/settings?property={quote_plus(pointer)}")
        assert found.json() == {"value": value, "revision": first}, found
    found = get(project, key, "app/settings?property=/hosts/1&only=data")
    assert found.json() == {"data": {"y": "1"}, "revision": first}, found

    # Every node has the change at once.
    second = project.put("default", "app/settings", {"a/b": {"~": "odd"}})
    path = f"/compat/eso/{project.name}/default/app/settings?property=/a~1b/~0"
    for node in bed.nodes:
        assert node.call(key, "GET", path).json() == {"value": "odd", "revision": second}
    assert get(project, key, f"app/settings?revision={first}").json()["data"] == DATA


@check("eso", quick=True)
def refuses_data_that_a_secret_cannot_hold(bed):
    project = bed.project()
    key = project.api_key()
    wide = {"x" * 240: {str(number): 0 for number in range(5000)}}
    for document, reason in [({"a b": 1}, '"a b"'), ({"größe": 1}, "größe"), ({"": 1}, '""'), ({"..data": 1}, "..data"),
                             ({".": 1}, '"."'), ({"a" * 200: {"b" * 53: 1}}, "253"), (wide, "1048576"),
                             ({"a.b": 1, "a": {"b": 2}}, "two values")]:
        project.put("default", "odd", document)
        found = get(project, key, "odd")
        refused(found, 422, "validation_failed")
        assert reason in found.json()["detail"], found
        assert json.loads(get(project, key, "odd?only=value").json()["value"]) == document
    project.put("default", "odd", {"a" * 200: {"b" * 52: 1}})
    assert [len(name) for name in get(project, key, "odd").json()["data"]] == [253]
    project.put("default", "odd", "text")
    refused(get(project, key, "odd?only=data"), 422, "validation_failed")


@check("eso", quick=True)
def only_what_does_not_exist_is_not_found(bed):
    project = bed.project()
    early = project.put("default", "app/gone", 1)
    project.delete("default", "app/gone")
    revision = project.put("default", "app/settings", DOCUMENT)
    key = project.api_key(key_prefixes=["app/"])
    for name in ["app/absent", "app/gone", *(f"app/settings?property={pointer}" for pointer in
                                             ["/db/absent", "/hosts/2", "/hosts/00", "/id/digit"])]:
        refused(get(project, key, name), 404, "config_not_found")

    for name, status, code in [("other/absent", 403, "forbidden"),
                               ("app/a%20b", 400, "invalid_parameter"),
                               ("app/settings/", 400, "invalid_parameter"),
                               ("app/settings?property=db.host", 400, "invalid_parameter"),
                               ("app/settings?property=/a~2", 400, "invalid_parameter"),
                               ("app/settings?propery=/db", 400, "unknown_parameter"),
                               ("app/settings?only=value&only=data", 400, "unknown_parameter"),
                               ("app/settings?revision=latest", 400, "invalid_parameter"),
                               (f"app/settings?revision={revision + 10**6}", 400, "future_revision"),
                               (f"app/settings?revision={early}", 409, "version_not_found"),
                               (f"app/settings?revision={revision}&property=/absent", 409, "version_not_found")]:
        refused(get(project, key, name), status, code)
    refused(get(project, key, "app/absent", "nowhere"), 409, "environment_not_found")
    refused(bed.call("GET", "/compat/eso/nothing/default/app", key=bed.admin_key), 409, "project_not_found")
    refused(get(project, project.api_key(["config:flag:evaluate"]), "app/absent"), 403, "forbidden")
    for wrong in None, "gdn_wrong":
        refused(get(project, wrong, "app/absent"), 401, "unauthenticated")
    for path in "", "/", f"/{project.name}", f"/{project.name}/default", f"/{project.name}/default/", "//default/app":
        refused(bed.call("GET", f"/compat/eso{path}", key=key), 400, "invalid_parameter")
    for method in "DELETE", "POST", "PUT":
        refused(bed.call(method, f"/compat/eso/{project.name}/default/app/absent", key=key), 405, "method_not_allowed")
    with bed.without_leader():
        assert get(project, key, "app/absent").status == 503


@check("eso", quick=True)
def curl_and_jq(bed):
    """The request and the path of the documented store. The operator's own provider takes minutes to build."""
    project = bed.project()
    url = f"{bed.url}/compat/eso/{project.name}/default/app%2Ffollowed?property=%2Ftext"
    poll = """while sleep 0.2; do curl -sf -H "Authorization: Bearer $KEY" "$0" | jq -r '"value " + .value'; done"""
    bed.scenario(["bash", "-c", poll, url],
                 lambda text: project.put("default", "app/followed", {"text": text}, secrets=["/text"]),
                 {"KEY": project.api_key([*READER, "config:secret:read"])})


def provider():
    """Without optimisation, the libraries of Kubernetes compile in half the time."""
    flags = " ".join(f"-gcflags='{host}/...=-N -l -dwarf=false'" for host in ["k8s.io", "sigs.k8s.io", "github.com"])
    script = f"""cp "$HERE"/eso/go/* . && go build -p 1 -buildvcs=false {flags} -ldflags='-s -w' -o eso ."""
    return tool("eso-go", sources("eso/go/go.mod", "eso/go/go.sum", "eso/go/main.go"), script) / "eso"


def stores(project, environment="default"):
    """A file with the stores of the documentation."""
    blocks = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/configmaps.md").read_text(), re.DOTALL)
    [text] = [block for block in blocks if "kind: SecretStore\nmetadata" in block]
    file = project.bed.folder() / "stores.yaml"
    own = f"{project.bed.url}/compat/eso/{project.name}/{environment}/"
    file.write_text(text.replace("https://guardian.example/compat/eso/shop/production/", own))
    return file


@check("eso", package=PROVIDER)
def webhook_provider(bed):
    program, project = provider(), bed.project()
    first = project.put("default", "app/settings", DOCUMENT)
    project.put("default", "app/a+b", "text")
    key = project.api_key(key_prefixes=["app/"])

    def read(mode, name, pointer="", version="", environment="default", key=key):
        command = [program, stores(project, environment), mode, name, pointer, str(version)]
        return json.loads(subprocess.check_output(command, env={"GUARDIAN_KEY": key}, timeout=EVENTUALLY_S))

    assert read("extract", "app/settings") == {"found": DATA}
    assert read("extract", "app/settings", "/hosts/1", first) == {"found": {"y": "1"}}
    assert read("data", "app/settings") == {"found": DOCUMENT.decode()}
    assert read("data", "app/settings", "/id") == {"found": "12345678901234567890"}
    assert read("data", "app/a+b") == {"found": "text"}
    assert read("data", "app/absent") == read("extract", "app/settings", "/absent") == {"missing": True}
    for status, found in [(403, read("data", "other/absent")), (401, read("data", "app/absent", key="gdn_wrong")),
                          (409, read("data", "app/absent", environment="nowhere")), (400, read("data", "")),
                          (422, read("extract", "app/a+b"))]:
        assert f"error {status}" in found.get("error", ""), (status, found)
    bed.scenario([program, stores(project), "follow", "app/followed", "/text", ""],
                 lambda text: project.put("default", "app/followed", {"text": text}), {"GUARDIAN_KEY": key})
