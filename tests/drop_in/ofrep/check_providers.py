"""The official OFREP providers of OpenFeature.

Each program gets OFREP_URL and GUARDIAN_KEY. It evaluates the flags of RESULTS and prints `result KEY JSON REASON
ERROR` for each, and then follows `checkout/banner`. While it has no connection, it prints `error`.
"""
import json
import os
import shutil
import sys

from bed import HERE, check, sources, tool
from nodes import free_ports

from .flags import EVALUATOR, banner, base, flag

JVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
RESULTS = {
    "switch": [True, "STATIC"],
    "count": [3, "STATIC"],
    "ratio": [1, "STATIC"],
    "limits": [{"items": 20}, "STATIC"],
    "off": ["code", "DISABLED"],
    "absent": ["code", "ERROR", "FLAG_NOT_FOUND"],
}


def scenario(bed, command, env=None, off=RESULTS["off"]):
    """`off` is what the provider makes of a flag that is off."""
    project = bed.project()
    project.put_flag("default", "switch", flag({"on": True, "off": False}, "on"))
    project.put_flag("default", "count", flag({"few": 3, "many": 30}, "few"))
    project.put_flag("default", "ratio", flag({"all": 1, "half": 0.5}, "all"))
    project.put_flag("default", "limits", flag({"small": {"items": 20}}, "small"))
    project.put_flag("default", "off", flag({"new": "stored"}, "new", state="DISABLED"))
    env = {"OFREP_URL": bed.url + base(project), "GUARDIAN_KEY": project.api_key(EVALUATOR), **(env or {})}
    output = bed.scenario(command, lambda text: project.put_flag("default", "checkout/banner", banner(text)), env)
    lines = [line.split()[1:] for line in output.splitlines() if line.startswith("result ")]
    results = {key: [json.loads(value), *rest] for key, value, *rest in lines}
    assert results == RESULTS | {"off": off}, results


def npm(folder, files, packages):
    paths = [f"ofrep/{folder}/{file}" for file in files]
    names = " ".join(f"@openfeature/{package}" for package in packages)
    return tool(f"ofrep-{folder}", sources(*paths), f"""cp "$HERE"/ofrep/{folder}/*.mjs .
        npm install --silent --no-audit --no-fund --ignore-scripts --prefix . {names}""")


@check("ofrep", package="@openfeature/ofrep-provider 0.1.3", quick=True)
def node_provider(bed):
    packages = ["ofrep-provider@0.1.3", "ofrep-core@0.1.4", "server-sdk@1.23.0", "core@1.12.0"]
    scenario(bed, ["node", npm("node", ["follow.mjs"], packages) / "follow.mjs"], off=["code", "ERROR", "GENERAL"])


@check("ofrep", package="@openfeature/ofrep-web-provider 0.4.3")
def web_provider_in_chromium(bed):
    names = [os.environ.get("GUARDIAN_CHROMIUM", "chromium"), "chromium-browser", "google-chrome"]
    chromium = next(filter(None, map(shutil.which, names)), None)
    assert chromium, "Chromium is not installed; install it, or set GUARDIAN_CHROMIUM"
    packages = ["ofrep-web-provider@0.4.3", "ofrep-core@2.3.0", "web-sdk@1.10.0", "core@1.12.0"]
    folder = npm("web", ["browser.mjs", "page.mjs"], packages)
    [port] = free_ports(bed.nodes[0].port + 100, 1)
    for node in bed.nodes:
        # A list can only be set in the file.
        text = node.config.read_text()
        node.config.write_text(text.replace("cors_origins = []", f'cors_origins = ["http://127.0.0.1:{port}"]'))
        node.kill()
    bed.revive()
    env = {"PAGE_PORT": str(port), "CHROMIUM": chromium, "PROFILE": str(bed.folder())}
    scenario(bed, ["node", folder / "browser.mjs"], env)


@check("ofrep", package="openfeature-provider-ofrep 0.3.0")
def python_provider(bed):
    packages = tool("ofrep-python", sys.version, f"""'{sys.executable}' -m pip install --quiet --target . \
        --disable-pip-version-check openfeature-provider-ofrep==0.3.0 openfeature-sdk==0.11.0""")
    scenario(bed, [sys.executable, HERE / "ofrep/python/follow.py"], {"PYTHONPATH": str(packages)})


@check("ofrep", package="go-sdk-contrib/providers/ofrep 0.1.7")
def go_provider(bed):
    files = sources("ofrep/go/go.mod", "ofrep/go/go.sum", "ofrep/go/main.go")
    folder = tool("ofrep-go", files, 'cp "$HERE"/ofrep/go/* . && go build -p 1 -buildvcs=false -o follow .')
    scenario(bed, [folder / "follow"])


@check("ofrep", package="dev.openfeature.contrib.providers:ofrep 0.0.2")
def java_provider(bed):
    folder = tool("ofrep-java", sources("ofrep/java/pom.xml", "ofrep/java/Follow.java"), f"""cp "$HERE"/ofrep/java/* .
        MAVEN_OPTS='{JVM}' mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=lib
        javac -J-XX:TieredStopAtLevel=1 -proc:none -cp 'lib/*' -d classes Follow.java""")
    command = ["java", *JVM.split(), "-cp", f"{folder}/classes:{folder}/lib/*", "Follow"]
    scenario(bed, command, off=["code", "ERROR", "FLAG_NOT_FOUND"])
