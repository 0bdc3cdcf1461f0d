"""Spring Boot binds the same values from imported trees as from Spring's own config server on the same files.

GUARDIAN_SEED and GUARDIAN_SPRING_TREES choose the random trees and their number of each kind.
"""
import json
import os
import random
import re
import subprocess

from bed import EVENTUALLY_S, check
from connection import Connection
from spring import trees
from spring.java import application, server

JAVA_TIMEOUT_S = 1800
LISTED = ["", "qa", "prod", "prod,eu"]
REFUSED = "InvalidConfigDataPropertyException"
FORMS = ["json", "yml", "properties"]
# The known differences from Spring's server: tree, profiles and name, with the values of Spring and of Guardian.
KNOWN = {
    **{("empty", profiles, "nothing"): ("", None) for profiles in LISTED},
    **{("leftover", profiles, "a"): ("default", "base") for profiles in LISTED[1:]},
    **{("leftover", profiles, "b"): ("default", None) for profiles in LISTED[1:]},
    ("numbers", "properties", "large"): ("1000.0", "1e3"),
    ("numbers", "properties", "precise"): ("0.12345678901234568", "0.12345678901234567890"),
    ("numbers", "properties", "version"): ("1.1", "1.10"),
}


class Comparison:
    """Pairs of settings for Spring Boot, one for each server."""

    def __init__(self, bed, origin):
        self.bed, self.origin, self.pairs = bed, origin, []
        # The trees, environments and names for which the import says that Spring has two values.
        self.ambiguous = set()

    def imported(self, chosen, profiles):
        """A project with the trees as its folders."""
        project, folder = self.bed.project(), write(self.bed.folder(), chosen)
        command = [self.bed.program, "import", "--from", "spring", folder, "--profiles", profiles, "--yes"]
        env = {"GUARDIAN_SERVER": self.bed.url, "GUARDIAN_TOKEN": self.bed.admin_key, "GUARDIAN_PROJECT": project.name,
               "HOME": str(self.bed.home)}
        with self.bed.start(command, env) as run:
            assert run.process.wait(EVENTUALLY_S) == 0, run.output()
        for tree, environment, names in re.findall(r"(\w+)/\w+ in (\S+): Spring's server .* check (.*)", run.output()):
            self.ambiguous |= {(tree, environment, re.sub("[-_]", "", name.lower())) for name in names.split(", ")}
        return project

    def add_clients(self, project, chosen, profiles, secret):
        for tree in chosen:
            active = {"spring.profiles.active": profiles} if profiles else {}
            theirs = {"spring.config.import": f"configserver:{self.origin}", "spring.cloud.config.name": "web",
                      "spring.cloud.config.label": tree}
            ours = {"spring.config.import": f"configserver:{self.bed.url}/compat/spring/{project.name}",
                    "spring.cloud.config.name": f"{tree}(_)web", "spring.cloud.config.password": secret}
            self.pairs.append((tree, profiles, theirs | active, ours | active))

    def add_forms(self, project, chosen, secret):
        """Spring Boot reads the merged forms as files. JSON is YAML too."""
        with Connection(self.origin) as theirs, Connection(f"{self.bed.url}/compat/spring", secret) as ours:
            for tree in chosen:
                for form in FORMS:
                    folder, settings = self.bed.folder(), []
                    for side, path in [(theirs, f"/{tree}/web"), (ours, f"/{project.name}/{tree}(_)web")]:
                        file = folder / f"{len(settings)}.{form.replace('json', 'yml')}"
                        file.write_bytes(side.expect("GET", f"{path}-prod,eu.{form}?brackets=true").body)
                        settings.append({"spring.config.import": f"file:{file}"})
                    self.pairs.append((tree, form, *settings))

    def differences(self):
        lines = ["\t".join(f"{name}={value}" for name, value in settings.items())
                 for pair in self.pairs for settings in pair[2:]]
        distinct, folder = list(dict.fromkeys(lines)), self.bed.folder()
        (folder / "cases").write_text("\n".join(distinct))
        output = subprocess.check_output([*application(), "Cases", "cases"], cwd=folder, text=True,
                                         timeout=JAVA_TIMEOUT_S)
        bound = dict(zip(distinct, map(json.loads, re.findall(r"^bound (.*)", output, re.MULTILINE)), strict=True))
        found, count = {}, 0
        for (tree, profiles, *_), *sides in zip(self.pairs, lines[::2], lines[1::2], strict=True):
            theirs, ours = (properties(bound[side]) for side in sides)
            assert theirs, f"Spring gives nothing for {tree} with {profiles}"
            # Spring's client refuses spring.profiles.include from any server. No other failure counts as equal.
            if theirs.get("failure", REFUSED) != REFUSED:
                theirs["failure"] += " from Spring"
            count += len(theirs)
            found |= {(tree, profiles, name): (theirs.get(name), ours.get(name))
                      for name in theirs | ours if repr(theirs.get(name)) != repr(ours.get(name))}
        print(f"spring: {len(self.pairs)} cases with {count} values; {len(found)} differ")
        return found


def properties(bound):
    """The values of a case. For the binder, an empty value is an empty list, and is nothing above other names."""
    if isinstance(bound, str):
        return {"failure": bound}
    return {name: "" if value == [] else value for name, value in bound.items()
            if value != "" or not any(other.startswith(f"{name}.") for other in bound)}


def write(folder, chosen):
    for tree, files in chosen.items():
        (folder / tree).mkdir()
        for name, text in files.items():
            (folder / tree / name).write_text(text)
    return folder


@check("spring")
def the_same_values_as_from_the_server_of_spring(bed):
    seed, count = int(os.environ.get("GUARDIAN_SEED", "1")), int(os.environ.get("GUARDIAN_SPRING_TREES", "10"))
    print(f"spring: GUARDIAN_SEED={seed}")
    source, written = random.Random(seed), trees.written()
    rich = written | {f"rich{at}": trees.seeded(source, is_simple=False) for at in range(count)}
    merged = {name: written[name] for name in ["placeholders", "formats", "numbers"]}
    merged |= {f"canonical{at}": trees.seeded(source, is_simple=True, is_canonical=True) for at in range(count)}
    simple = {name: written[name] for name in ["pinned", "grouped"]}
    simple |= {f"simple{at}": trees.seeded(source, is_simple=True) for at in range(count)}
    folder = write(bed.folder(), rich | merged | simple)
    settings = ["--server.address=127.0.0.1", "--server.port=0", "--spring.profiles.active=native",
                f"--spring.cloud.config.server.native.search-locations=file:{folder}/{{label}}",
                "--logging.level.org.springframework.cloud=warn"]
    with bed.start([*server(), "server.Server", *settings], cwd=bed.folder()) as spring:
        spring.until(lambda: "Started Server" in spring.output(), f"Spring's server does not start in {EVENTUALLY_S} s")
        comparison = Comparison(bed, "http://127.0.0.1:" + re.search(r"started on port (\d+)", spring.output())[1])

        # Each list of profiles has its environment, also the one that the group `qa` makes.
        project = comparison.imported(rich, "qa,prod,prod+eu,qa+prod+eu")
        secret = project.api_key()
        for profiles in LISTED:
            comparison.add_clients(project, rich, profiles, secret)
        comparison.add_clients(project, rich, "prod,eu", project.api_key(environments=["prod-eu"]))

        # The layers of single profiles are stacked.
        project = comparison.imported(simple | merged, "qa,prod,eu")
        secret = project.api_key()
        for profiles in ["prod,eu", "eu,prod", "qa,other,eu,prod"]:
            comparison.add_clients(project, simple, profiles, secret)
        comparison.add_forms(project, merged, secret)
        found = comparison.differences()
    announced = {(tree, profiles, name) for tree, profiles, name in found
                 if tree not in written and (tree, profiles.replace(",", "-"), name) in comparison.ambiguous}
    print(f"spring: the import warned of {len(announced)} differences in random trees")
    found = {case: values for case, values in found.items() if case not in announced}
    wrong = [f"{case}: {found.get(case)}" for case in found | KNOWN if found.get(case) != KNOWN.get(case)]
    assert not wrong, f"the values of Spring and Guardian for the trees in {folder}:\n" + "\n".join(wrong)
