"""Prints the arguments that give rustdoc the compiled dependencies of a package, one on each line.

Takes a folder such as target/debug, and the package. Cargo would wait for other builds, and check all dependencies
anew. So this reads the fingerprints of its last build, which tell the variants of a dependency apart.
"""

import json
import sys
from pathlib import Path


def library(fingerprint: Path) -> Path:
    """The compiled library of a fingerprint, which is .fingerprint/PACKAGE-HASH/lib-CRATE."""
    crate, suffix = fingerprint.name.removeprefix("lib-"), fingerprint.parent.name.rpartition("-")[2]
    return fingerprint.parents[2] / "deps" / f"lib{crate}-{suffix}.rlib"


def main(build: Path, package: str) -> None:
    fingerprints = [path for path in build.glob(".fingerprint/*/lib-*") if not path.suffix and library(path).exists()]
    own = [path for path in fingerprints if path.parent.name.rpartition("-")[0] == package]
    if not own:
        sys.exit(f"compatibility: {build} has no build of {package}; run scripts/build")
    newest = max(own, key=lambda path: library(path).stat().st_mtime)

    by_value = {path.read_text(): path for path in fingerprints}
    print(f"-Ldependency={build / 'deps'}")
    for _, name, _, value in json.loads(newest.with_suffix(".json").read_text())["deps"]:
        dependency = by_value.get(value.to_bytes(8, "little").hex())
        if dependency is None:
            sys.exit(f"compatibility: the build of {package} is older than that of {name}; run scripts/build")
        print(f"--extern={name}={library(dependency)}")


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
