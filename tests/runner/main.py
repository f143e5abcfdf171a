"""The command line of tests/run."""

import argparse
import signal
import sys
import time
from collections.abc import Sequence

from collect import Collected, CollectionError, collect
from job import ROOT, Execution, Job
from plan import STAGES, all_jobs, with_prerequisites
from plan_pytest import ask_for_long_tests
from reports import Result
from schedule import Schedule
from tally import Tally


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/run", formatter_class=argparse.RawDescriptionHelpFormatter,
                                     description="Without options: the short run, at most 20 minutes on two cores.",
                                     epilog="\n".join(f"{name:9} {what}" for name, what in STAGES.items()))
    parser.add_argument("stages", nargs="*", metavar="STAGE", help="only these, and the builds that they need")
    parser.add_argument("--full", action="store_true", help="every test: also slow lab tests, all virtual machines, upgrades, TSan, packages")
    parser.add_argument("--long", action="store_true", help="--full and campaigns of hours: more seeds, storms, faults, fuzzing, deeper analysis")
    parser.add_argument("--list", action="store_true", help="list the stages")
    args = parser.parse_args()
    args.full |= args.long
    if args.list:
        print(parser.epilog)
        parser.exit()
    for name in args.stages:
        if name not in STAGES:
            parser.error(f"there is no stage '{name}'; stages: {' '.join(STAGES)}")
        if STAGES[name].startswith("(--full)"):
            args.full = True
    return args


def print_stages(finished: Sequence[Execution], began: float) -> None:
    print(f"{'stage':10} {'from':>5} {'to':>5} {'processor':>10}   (s)")
    for stage in STAGES:
        if ran := [execution for execution in finished if execution.job.stage == stage]:
            first, last = min(execution.began for execution in ran) - began, max(execution.ended for execution in ran) - began
            print(f"{stage:10} {first:5.0f} {last:5.0f} {sum(execution.cpu_s for execution in ran):10.0f}")


def left_to_full(lab: Sequence[Collected], jobs: Sequence[Job]) -> str:
    tests = sum("full" in test.marks for test in lab)
    others = [job for job in jobs if job.full and job.stage not in ("build", "lab")]
    stages = ", ".join(dict.fromkeys(job.stage for job in others))
    return f"left to tests/run --full: {tests} of {len(lab)} lab tests, and {len(others)} other jobs ({stages})"


def main() -> int:
    args = parse()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's & ignores it, and the tested programs would inherit that
    tally, began = Tally(), time.monotonic()
    if args.long:
        ask_for_long_tests()
    try:
        lab, own = collect(ROOT / "tests" / "lab"), collect(ROOT / "tests" / "runner")
    except CollectionError as error:
        tally.add(Result("collecting the tests", "failed", str(error)))
        return tally.conclude()
    jobs = list(all_jobs(lab, own, args.full, args.long))
    schedule = Schedule(with_prerequisites([job for job in jobs if args.full or not job.full], args.stages or list(STAGES)), tally)
    schedule.run()
    print_stages(schedule.finished, began)
    if not args.full:
        print(left_to_full(lab, jobs))
    return tally.conclude()


if __name__ == "__main__":
    sys.exit(main())
