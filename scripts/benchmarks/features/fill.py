"""Writes the projects of a size to a node, through the HTTP API."""
import json
from collections.abc import Iterable

from .inputs import BASE, ENVIRONMENTS, HUGE_PROJECTS, SCHEMA, Document
from .site import PROJECT, Site

BULK_PROJECT = "flags"
HUGE_DOCUMENTS = 100_000
# Below 64 KiB, a transaction does not wait for the project's rate of large writes.
TRANSACTION_BYTES = 60_000
TRANSACTION_OPERATIONS = 128
LIGHT_EDIT_LINES = 20


def put(key: str, content: object, schema: str | None = None, environment: str = BASE) -> Document:
    operation = {"op": "put", "environment": environment, "key": key, "content": content, "expected_version": "any"}
    return operation | ({"schema": {"name": schema}} if schema else {})


def layers(site: Site, environment: str, version: int) -> list[Document]:
    """The operations that override a tenth of the configs."""
    return [put(key, site.inputs.layer(key, environment, version), environment=environment) | {"mode": "merge"}
            for key in site.inputs.tenth]


def write(site: Site, operations: Iterable[Document], project: str = PROJECT) -> None:
    """Writes the operations in small transactions."""
    batches: list[list[Document]] = []
    room = 0
    for operation in operations:
        size = len(json.dumps(operation))
        if size > room or len(batches[-1]) == TRANSACTION_OPERATIONS:
            batches.append([])
            room = TRANSACTION_BYTES
        batches[-1].append(operation)
        room -= size
    for batch in batches:
        site.call("POST", f"/projects/{project}/transactions", {"operations": batch})
        site.changes += len(batch)


def propose(site: Site, environment: str) -> int:
    """Opens a change request for a tenth of the configs, and returns its id."""
    operations = layers(site, environment, next(site.numbers))
    return int(site.api("POST", "/transactions?propose=true", {"operations": operations})["id"])


def create_project(site: Site, name: str) -> None:
    site.call("POST", "/projects", {"name": name})
    for environment in ENVIRONMENTS:
        site.call("POST", f"/projects/{name}/environments", {"name": environment, "base": BASE, "unprotected": True})
    site.call("POST", f"/projects/{name}/schemas", {"name": "service", "schema": SCHEMA})


def configs(site: Site, version: int) -> list[Document]:
    return [put(key, site.inputs.config(key, version), "service") for key in site.inputs.keys]


def fill_flags(site: Site) -> None:
    """The last flags use the largest segment, and one flag before them uses each other segment."""
    inputs, size = site.inputs, site.inputs.size
    write(site, (put(key, {"users": inputs.users(key)}, "guardian.segment") for key in inputs.segment_keys))
    used = inputs.segment_keys[:-1] + inputs.segment_keys[-1:] * size.audience_flags
    segments = [None] * (size.flags - len(used)) + used
    # One by one, because the node adds a copy of the segment to each, which would make a large transaction.
    for number, (key, segment) in enumerate(zip(inputs.flag_keys, segments, strict=True)):
        write(site, [put(key, inputs.flag(number, segment), "guardian.flag")])
    site.call("POST", "/projects", {"name": BULK_PROJECT})
    write(site, (put(f"flag.{number:03}", inputs.flag(number), "guardian.flag") for number in range(size.bulk_flags)),
          BULK_PROJECT)


def fill(site: Site) -> None:
    inputs, size = site.inputs, site.inputs.size
    create_project(site, PROJECT)
    site.api("PATCH", "", {"retention": {"versions": 2 * size.versions}})
    for version in range(size.versions):
        # The value `first` never changes, so a blame must look at every version.
        write(site, [put("busy", {"first": True, "count": version}, environment="prod")])
    for version in (1, 2):
        texts = {"light": LIGHT_EDIT_LINES, "heavy": size.text_lines // 2}
        write(site, [put("document", inputs.document(version), environment="prod"),
                     *(put(f"text.{name}", inputs.text(lines * (version - 1)), environment="prod")
                       for name, lines in texts.items())])
    write(site, [put("database", {"password": inputs.draw("secret").randbytes(12).hex()}, environment="dev")
                 | {"secrets": ["/password"]}])
    fill_flags(site)
    write(site, configs(site, 1))
    for environment in ENVIRONMENTS:
        write(site, layers(site, environment, 1))
    write(site, configs(site, 2))
    propose(site, "dev")


def fill_huge(site: Site) -> None:
    operations = configs(site, 1) + [one for environment in ENVIRONMENTS for one in layers(site, environment, 1)]
    assert len(operations) * HUGE_PROJECTS == HUGE_DOCUMENTS
    for name in [PROJECT, *(f"team-{number}" for number in range(1, HUGE_PROJECTS))]:
        create_project(site, name)
        write(site, operations, name)
