"""Prints what the gate selects for past commits or ranges, by today's table and tests. It builds nothing. Call it at the top of the tree."""

import argparse
import statistics
import sys

import costs
from changed import changes_between
from collect import collect
from gate import BASE, gate
from job import ROOT
from source_tree import git


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ranges", nargs="+", metavar="FROM..TO")
    parser.add_argument("--every", type=int, metavar="N", help="split each range into runs of N commits")
    args = parser.parse_args()
    lab, stored, minutes = collect(ROOT / "tests" / "lab"), costs.load(), []
    print("Beyond the short run, the linters and the unit tests. Minutes are for the lab tests, and are a guess where no cost is stored.")
    print(f"{'commits':18} {'files':>5} {'lab tests':>9} {'machines':>8} {'left out':>8} {'planted':>7} "
          f"{'minutes':>7}  last commit")
    for span in args.ranges:
        commits = git("rev-list", "--first-parent", "--reverse", "--abbrev-commit", span)
        step = args.every or max(len(commits), 1)
        for some in (commits[first:first + step] for first in range(0, len(commits), step)):
            changes = changes_between(f"{some[0]}~", some[-1])
            selected = gate(lab, lab[:1], some[0], changes, with_ctest=False)
            jobs = [job for job in selected.jobs if job.phase != BASE]
            tests = [job for job in jobs if job.stage == "lab"]
            planted = sum(str(word).startswith("--name=") for job in jobs for word in job.words)
            minutes.append(costs.estimated_minutes(tests, stored))
            print(f"{some[0]}..{some[-1]} {len(changes):5} {sum(map(costs.count, tests)):9} "
                  f"{sum(costs.count(job) for job in tests if job.lane == 'machines'):8} {sum(map(costs.count, selected.left_out)):8} "
                  f"{planted:7} {minutes[-1]:7.1f}  {git('log', '-1', '--format=%s', some[-1])[0][:70]}", flush=True)
    if minutes:
        print(f"minutes of {len(minutes)} gates: median {statistics.median(minutes):.1f}, most {max(minutes):.1f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
