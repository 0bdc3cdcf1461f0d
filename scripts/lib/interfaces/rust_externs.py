"""Prints the arguments that give rustdoc the compiled dependencies of a package, one on each line.

Takes a folder such as target/debug, and the package. Cargo would wait for other builds, and check all dependencies
anew. So this reads the fingerprints of its last build, which tell the variants of a dependency apart.
"""

import json
import sys
from pathlib import Path


def library(fingerprint: Path) -> Path:
    """The compiled library of a fingerprint, which is build/PACKAGE/HASH/fingerprint/lib-CRATE."""
    unit = fingerprint.parents[1]
    return unit / "out" / f"lib{fingerprint.name.removeprefix('lib-')}-{unit.name}.rlib"


def main(build: Path, package: str) -> None:
    fingerprints = [path for path in build.glob("build/*/*/fingerprint/lib-*") if not path.suffix]
    # Each dependency has a folder of its own, also a macro, which has no such library.
    for path in fingerprints:
        print(f"-Ldependency={library(path).parent}")

    fingerprints = [path for path in fingerprints if library(path).exists()]
    own = [path for path in fingerprints if path.parents[2].name == package]
    if not own:
        sys.exit(f"compatibility: {build} has no build of {package}; run scripts/build")
    newest = max(own, key=lambda path: library(path).stat().st_mtime)

    by_value = {path.read_text(): path for path in fingerprints}
    for _, name, _, value in json.loads(newest.with_suffix(".json").read_text())["deps"]:
        dependency = by_value.get(value.to_bytes(8, "little").hex())
        if dependency is None:
            sys.exit(f"compatibility: the build of {package} is older than that of {name}; run scripts/build")
        print(f"--extern={name}={library(dependency)}")


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
