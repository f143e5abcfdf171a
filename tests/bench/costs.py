"""The instructions that each kind of request costs a node, by the number of files in its image and of hosts in the site.

usage: sudo /usr/bin/python3 tests/bench/costs.py [--files 10,4096,200000] [--hosts 100] [--keep DIR] [--record] [--build DIR]

tests/lab/load/support/request_costs.py has the method.

--keep DIR: keeps the profiles there, for callgrind_annotate. profile.N-01 is the event loop in the Nth batch, which its line "Trigger" names.
--record: measures what the gate checks, and stores it as the figures of this compiler and build type.
"""

import argparse
import json
import signal
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "lab"))

import search_path  # noqa: E402, F401
import request_costs  # noqa: E402
from lab import LabError  # noqa: E402
from request_costs import RECORDED_FILES, RECORDED_HOSTS, RECORDED_SIZES  # noqa: E402


def show(costs: dict[str, int], suffix: str = "") -> dict[str, int]:
    for kind, cost in costs.items():
        print(f"{kind + suffix:<32}{cost:>10}", flush=True)
    return costs


def record(build: Path, costs: dict[str, int]) -> None:
    figures = request_costs.recorded() | {request_costs.toolchain(build): costs}
    request_costs.RECORD.write_text(json.dumps(figures, indent=2) + "\n", encoding="utf-8")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=lambda text: [int(word) for word in text.split(",")], default=[10, RECORDED_FILES, 200_000])
    parser.add_argument("--hosts", type=int, default=RECORDED_HOSTS)
    parser.add_argument("--keep", type=lambda path: Path(path).resolve())
    parser.add_argument("--record", action="store_true")
    parser.add_argument("--build", type=lambda path: Path(path).resolve(), default=ROOT / "build" / "dev")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    if options.record:
        options.files, options.hosts = RECORDED_SIZES, RECORDED_HOSTS
    if options.keep:
        options.keep.mkdir(parents=True, exist_ok=True)
    try:
        with request_costs.open_site(options.build, options.files, options.hosts, options.keep) as site:
            costs = {files: show(site.count_files(files), f", {files} files") for files in options.files}
            leases = show(site.count_leases())
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    if options.record:
        record(options.build, costs[RECORDED_FILES] | leases)
    return 0


if __name__ == "__main__":
    sys.exit(main())
