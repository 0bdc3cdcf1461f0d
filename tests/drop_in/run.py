"""Checks the drop-in endpoints of a real cluster with the real clients, and compares them with the original servers.

    scripts/clients drop-in [--quick] [--list] [--port 21500] [NAME...]

A NAME selects the checks whose names contain it, such as `consul/`. GUARDIAN_BIN names the program. Logs are in
target/clients/drop-in-PORT. Tools are installed in the cache on first use; that needs micromamba, Go, Maven and npm.
"""
import argparse
import importlib
import os
import shutil
import signal
import sys
import time
import traceback
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "scripts/lib"))
sys.dont_write_bytecode = True
from bed import CHECKS, ROOT, Bed  # noqa: E402


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="only the most important checks")
    parser.add_argument("--list", action="store_true", help="print the checks without running them")
    parser.add_argument("--port", type=int, default=21500)
    parser.add_argument("names", nargs="*", metavar="NAME")
    options = parser.parse_args()
    for module in sorted(HERE.glob("*/check_*.py")):
        importlib.import_module(f"{module.parent.name}.{module.stem}")
    chosen = [(name, function, package) for name, function, package, quick in CHECKS
              if (quick or not options.quick) and any(part in name for part in options.names or [""])]
    if not chosen or any(all(part not in name for name, *_ in chosen) for part in options.names):
        raise SystemExit("no check has such a name; see --list")
    if options.list:
        print("\n".join(f"{name:60} {package or ''}" for name, _, package in chosen))
        return 0
    home = ROOT / f"target/clients/drop-in-{options.port}"
    shutil.rmtree(home, ignore_errors=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    bed = Bed(Path(os.environ.get("GUARDIAN_BIN", ROOT / "target/debug/guardian")), home, options.port)
    failed, packages = 0, 0
    try:
        for name, function, package in chosen:
            began, result = time.monotonic(), "ok"
            try:
                function(bed)
                packages += package is not None
            except (Exception, SystemExit):
                traceback.print_exc()
                failed, result = failed + 1, "FAILED"
            print(f"{result:6} {name:60} {time.monotonic() - began:5.0f} s  {package or ''}", flush=True)
            bed.revive()
    finally:
        bed.cluster.stop()
    print(f"drop-in: {len(chosen) - failed} passed, {failed} failed; {packages} client packages passed their scenario")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
