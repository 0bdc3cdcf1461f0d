# shellcheck shell=bash disable=SC2034,SC2154 # `compare` sources this file.
# The interface of the Python package, by griffe. It compares names, parameters and defaults, but no annotations.

sources=(sdks/python/src)
readonly griffe=$PWD/target/griffe

setup() { python_venv "$griffe" griffe==2.5.0; }

describe() { cp -R "$1/sdks/python/src/guardian_config" "$2"; }

# The command `griffe check` would add a branch and a work tree to the repository.
compare() {
    "$griffe/venv/bin/python" - "$1" "$2" <<'END'
import sys

import griffe

old, new = (griffe.load("guardian_config", search_paths=[path], allow_inspection=False) for path in sys.argv[1:])
for fault in griffe.find_breaking_changes(old, new):
    print(f"{fault.obj.path}: {fault.kind.value}")
END
}
