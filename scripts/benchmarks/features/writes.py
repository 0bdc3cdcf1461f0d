"""The rows of the commands that write. Each turn makes a real change, and needs no other row before it."""
import functools
import json

from .command import Command, command_rows
from .fill import layers, propose, put, write
from .inputs import BASE, SCHEMA
from .site import PROJECT, Site, check

STORED = r"version \d+"


def file_of(site: Site, content: object) -> str:
    """Writes a JSON file, and returns the argument that names it."""
    (site.folder / "input.json").write_text(json.dumps(content))
    return "@input.json"


def new_config(site: Site) -> str:
    key = f"new.{next(site.numbers)}"
    write(site, [put(key, site.inputs.config(key, 1), environment="prod")])
    return key


def storing(site: Site, line: str, key: str, content: object = None) -> Command:
    """A command that must give a config of `prod` its next version. `content` is its last argument."""
    def version() -> int:
        return int(site.api("GET", f"/environments/prod/configs/{key}")["version"])

    before = version()
    return Command(line if content is None else f"{line} {file_of(site, content)}",
                   then=lambda: check(version() == before + 1, f"`{line}` has not stored one version"))


def set_config(site: Site, options: str = "") -> Command:
    key = new_config(site)
    return storing(site, f"set {key} {options}", key, site.inputs.config(key, 2))


def rollback(site: Site) -> Command:
    write(site, [put("busy", {"first": True, "count": -next(site.numbers)}, environment="prod")])
    return storing(site, "rollback busy --yes", "busy")


def undelete(site: Site) -> Command:
    key = new_config(site)
    site.run(f"delete {key}")
    return Command(f"undelete {key}", STORED)


def promote(site: Site) -> Command:
    version = next(site.numbers)
    write(site, layers(site, "staging", version))
    return Command("promote --from staging --to prod --prefix service. --strategy from --yes",
                   then=lambda: check_tenth(site, "prod", version))


def rollback_all(site: Site) -> Command:
    version = next(site.numbers)
    write(site, layers(site, "prod", version))
    revision = site.call("GET", f"/projects/{PROJECT}/environments/prod/configs/busy").headers["Guardian-Revision"]
    write(site, layers(site, "prod", next(site.numbers)))
    return Command(f"rollback --all --to {revision} --yes", then=lambda: check_tenth(site, "prod", version))


def check_tenth(site: Site, environment: str, version: int) -> None:
    for key in (site.inputs.tenth[0], site.inputs.tenth[-1]):
        found = site.api("GET", f"/environments/{environment}/configs/{key}/content")["replicas"]
        check(found == site.inputs.layer(key, environment, version)["replicas"], f"{key} has another version")


def start_rollout(site: Site) -> Command:
    def abort() -> None:
        rolling = site.call("GET", "/changes?select=rolling").json()["items"]
        check(len(rolling) == 1, f"{len(rolling)} rollouts are running")
        site.run(f"rollout abort {rolling[0]['id']}")

    return Command(f"set {new_config(site)} '{{}}' --stages 10%,50% --bake 1h --allow-untested", then=abort)


def submit(site: Site) -> Command:
    def count_open() -> int:
        return len(site.api("GET", "/changes?state=open")["items"])

    before = count_open()
    transaction = file_of(site, {"operations": layers(site, "dev", next(site.numbers))})
    return Command(f"change submit {transaction}", then=lambda: check(count_open() > before, "no request was opened"))


def kill_flag(site: Site) -> Command:
    flag = f"flag.002 -e {BASE}"
    return Command(f"flag kill {flag}", "It is killed", then=lambda: site.run(f"flag on {flag}"))


def bind_schema(site: Site) -> Command:
    name = f"service-{next(site.numbers)}"
    site.api("POST", "/schemas", {"name": name, "schema": SCHEMA})

    def count_bound() -> None:
        check(site.run(f"schema configs {name}").count("service.") >= site.inputs.size.configs, "too few are bound")

    return Command(f"schema bind {name} --prefix service. --batches -e {BASE}", then=count_bound)


def new_project(site: Site) -> str:
    name = f"copy-{next(site.numbers)}"
    site.call("POST", "/projects", {"name": name})
    return name


@functools.cache
def exported(site: Site) -> str:
    site.run("export project.ndjson --all --reveal")
    return "project.ndjson"


@functools.cache
def files(site: Site) -> str:
    (site.folder / "files").mkdir()
    for key in site.inputs.keys:
        (site.folder / "files" / f"{key}.json").write_text(json.dumps(site.inputs.config(key, 1)))
    return "files"


def import_into_new_project(site: Site, source: str) -> Command:
    project = new_project(site)
    last = f"/projects/{project}/environments/{BASE}/configs/{site.inputs.keys[-1]}"
    return Command(f"import {source} -p {project}", then=lambda: site.call("GET", last))


ROWS = command_rows({
    "set": set_config,
    "set --merge": lambda site: storing(site, "set service.0020 --merge", "service.0020",
                                        {"replicas": next(site.numbers)}),
    "set --secret": lambda site: set_config(site, "--secret /owner"),
    "set, large document":
        lambda site: storing(site, "set document", "document", site.inputs.document(next(site.numbers))),
    "set --stages": start_rollout,
    "patch": lambda site: storing(site, "patch service.0030 --merge", "service.0030", {"replicas": next(site.numbers)}),
    "rollback": rollback,
    "delete": lambda site: Command(f"delete {new_config(site)}", "[Dd]eleted"),
    "undelete": undelete,
    "copy": lambda site: Command(f"copy {new_config(site)} copy.{next(site.numbers)}", r"copy\.\d+"),
    "move": lambda site: Command(f"move {new_config(site)} moved.{next(site.numbers)} --yes", r"moved\.\d+"),
    "promote, a tenth": promote,
    "rollback --all, a tenth": rollback_all,
    "change submit, a tenth": submit,
    "change apply, a tenth": lambda site: Command(f"change apply {propose(site, 'dev')}", "[Aa]pplied"),
    "flag set":
        lambda site: Command(f"flag set flag.000 --split on={next(site.numbers) % 19 + 1} -e {BASE}", "has version"),
    "flag kill": kill_flag,
    "segment set --add": lambda site: Command(
        f"segment set {site.inputs.segment_keys[-1]} --add guest-{next(site.numbers)} -e {BASE}", "has version"),
    "schema set": lambda site: Command(
        f"schema set service {file_of(site, SCHEMA | {'maxProperties': next(site.numbers)})}", STORED),
    "schema bind": bind_schema,
    "contract set":
        lambda site: Command(f"contract set {new_config(site)} reader {file_of(site, SCHEMA)}", "reader"),
    "api-key create": lambda site: Command(f"api-key create reader-{next(site.numbers)}", "gdn_"),
    "env create": lambda site: Command(f"env create test-{next(site.numbers)} --base {BASE}", r"test-\d+"),
    "project init": lambda site: Command(f"project init team-{next(site.numbers)}", "prod"),
    "import": lambda site: import_into_new_project(site, exported(site)),
    "import --from dir": lambda site: import_into_new_project(site, f"--from dir {files(site)} --yes -e {BASE}"),
})
