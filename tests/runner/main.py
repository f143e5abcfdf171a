"""The command line of tests/run."""

import argparse
import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

import changed
import costs
import failures
import progress
from changed_table import SHORT
from choose import Wanted, joined, matches, matching, names_in, narrowed, with_prerequisites
from collect import Collected, CollectionError, collect
from gate import all_planted_bug_jobs, gate
from job import BUILD, ROOT, Job, Tier
from part import FAILED, Part
from plan import DEV, STAGES, plan
from plan_pytest import ask_for_long_tests
from progress import DifferentBuild, Progress
from reports import Result
from source_tree import git, has_commit, releases
from summary import print_costs, print_left_by_gate, print_left_out
from tally import Tally

RELEASE_PASSED = BUILD / "release-passed"  # deploy/release requires it
UNFINISHED, INTERRUPTED = 3, 130  # exit codes


def minutes(text: str) -> float:
    if not 0 <= float(text) < float("inf"):
        raise ValueError(text)
    return float(text)


def parse(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/run", formatter_class=argparse.RawDescriptionHelpFormatter,
                                     description="Without options: the short run. CI adds --lint.",
                                     epilog="stages:\n" + "\n".join(f"{name:9} {what}" for name, what in STAGES.items()))
    parser.add_argument("words", nargs="*", metavar="STAGE|PATTERN",
                        help="only these stages, and the tests that have a pattern in their name; * stands for any text")
    size = parser.add_mutually_exclusive_group()
    for tier, text in ((Tier.FULL, "also the slow lab tests of each subject, a virtual machine for each loader, upgrades, sanitizers, fuzzing"),
                       (Tier.RELEASE, "also the other lab tests and virtual machines, packages, the container image, arm64, Debian 13"),
                       (Tier.LONG, "--release and campaigns of hours: more seeds, all planted bugs, storms, faults, fuzzing, deeper analysis")):
        size.add_argument(f"--{tier.name.lower()}", dest="tier", action="store_const", const=tier, default=Tier.SHORT, help=text)
    part = parser.add_mutually_exclusive_group()
    part.add_argument("--gate", metavar="COMMIT",
                      help="the short run, the linters, the unit tests under ASan, and the lab tests and planted bugs of what changed since COMMIT")
    part.add_argument("--changed", nargs="?", const="HEAD", metavar="COMMIT", help="the tests of what changed since COMMIT (HEAD)")
    part.add_argument("--failed", action="store_true", help="the tests that failed and have not passed since")
    parser.add_argument("--lint", action="store_true", help="also the linters, as in CI; larger runs always have them")
    parser.add_argument("--minutes", type=minutes, metavar="N",
                        help=f"start only the jobs that are expected to end within N minutes; the exit code is {UNFINISHED} if jobs are left")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--resume", action="store_true", help="continue the unfinished run with the same arguments; without any, the newest")
    action.add_argument("--list", action="store_true", help="list the stages; after other arguments, the tests that these select")
    action.add_argument("--costs", action="store_true", help="print the stored cost of each job; after other arguments, of those that they select")
    args = parser.parse_intermixed_args(words)
    if words == ["--list"]:
        print(parser.epilog)
        parser.exit()
    if words == ["--costs"]:
        costs.print_stored()
        parser.exit()
    if args.words and (args.gate or args.changed or args.failed):
        parser.error("--gate, --changed and --failed select the tests themselves: name no stage or pattern")
    if args.gate and args.tier > Tier.SHORT:
        parser.error("--gate is a size of its own; the larger sizes include it")
    for option, since in (("--gate", args.gate), ("--changed", args.changed)):
        if since is not None and not has_commit(since):
            parser.error(f"{option}: '{since}' is not a commit of this clone" if has_commit("HEAD") else f"{option} needs a git clone")
    args.stages = [word for word in args.words if word in STAGES]
    args.patterns = [word for word in args.words if word not in STAGES]
    if args.lint or "style" in args.stages:
        args.stages.append("lint")
    for tier in (Tier.FULL, Tier.RELEASE):
        if any(STAGES[name].startswith(f"(--{tier.name.lower()})") for name in args.stages):
            args.tier = max(args.tier, tier)
    if args.tier >= Tier.FULL and is_whole(args) and not (args.list or args.costs) and not all(map(has_commit, releases().values())):
        parser.exit(2, f"{args.tier.command} builds the earlier releases from the git history, which this tree does not have.\n"
                       "  Use a git clone; in a shallow one, run: git fetch --unshallow. The short run needs no history.\n")
    args.selection = selection(args)
    return args


def is_whole(args: argparse.Namespace) -> bool:
    return not (args.words or args.gate or args.changed or args.failed)


def selection(args: argparse.Namespace) -> list[str]:
    """The arguments that select tests, in one spelling. A branch may move, so it is replaced by its commit."""
    words = [*args.tier.command.split()[1:], *(f"--{name}" for name in ("failed", "lint") if getattr(args, name)), *sorted(set(args.words))]
    return [*words, *(word for name in ("gate", "changed") if (since := getattr(args, name))
                      for word in (f"--{name}", git("rev-parse", "--short=12", f"{since}^{{commit}}")[0]))]


def install_packages(args: argparse.Namespace) -> None:
    """tests/run has installed those of the short run. Patterns, --gate, --changed and --failed select from the tests of larger runs."""
    if not (args.list or args.costs) and (args.tier > Tier.SHORT or args.patterns or args.gate or args.changed or args.failed):
        if any(subprocess.run(command, check=False).returncode for command in (["deploy/install", "full"], ["tests/npm/install"])):
            sys.exit(1)


def configure() -> None:
    """CMake knows the names of its tests only after it has configured a build."""
    if subprocess.run(["deploy/build", Path(DEV).name], env={**os.environ, "PXE_TARGET": "help"}, stdout=subprocess.DEVNULL, check=False).returncode:
        sys.exit(1)


def some_tests(jobs: Sequence[Job], wanted: Wanted) -> list[Job]:
    configure()
    return list(narrowed(jobs, wanted))


def failed_tests(lab: Sequence[Collected], own: Sequence[Collected], largest: Tier) -> list[Job]:
    recorded = failures.load(FAILED)
    if not recorded:
        return []
    configure()

    def known(tier: Tier) -> list[Job]:
        return [*plan(lab, own, tier), *all_planted_bug_jobs()]  # the gate has jobs of its own for these
    failed = failures.existing(recorded, known(largest))
    for _, name in sorted(recorded.keys() - failed.keys()):
        print(f"tests/run: {name} failed earlier, but no test has that name now. It is no longer recorded.", file=sys.stderr)
    failures.save(FAILED, failed)
    return failures.jobs_for(failed, known, largest)


def changed_tests(lab: Sequence[Collected], own: Sequence[Collected], tier: Tier, since: str) -> list[Job]:
    if not git("diff", "--name-only", since, "--") and not git("ls-files", "--others", "--exclude-standard"):
        return []
    jobs, patterns = plan(lab, own, tier), changed.patterns_for(changed.changes_between(since))
    by_name = matching([*patterns, "circles", "rooms", "texts"])
    found = some_tests(jobs, lambda job, name: job.stage in ("style", "lint") or by_name(job, name))
    short = [job for job in plan(lab, own, Tier.SHORT) if job.stage not in ("build", "style", "lint")] if SHORT in patterns else []
    return with_prerequisites(jobs, joined(jobs, found, short))


def select(args: argparse.Namespace, lab: Sequence[Collected], own: Sequence[Collected]) -> list[Job]:
    """The jobs that the arguments ask for, with their prerequisites."""
    if args.failed:
        return failed_tests(lab, own, max(args.tier, Tier.RELEASE))
    if args.changed:
        return changed_tests(lab, own, max(args.tier, Tier.TARGETED), args.changed)
    jobs = plan(lab, own, args.tier)
    left_out = ("build", "lint") if args.tier == Tier.SHORT else ("build",)
    chosen = [job for job in jobs if job.stage in args.stages or (not args.words and job.stage not in left_out)]
    if args.patterns:
        jobs = plan(lab, own, max(args.tier, Tier.TARGETED))
        found = some_tests(jobs, matching(args.patterns))
        names = [*names_in(found), *(job.name for job in found)]
        for pattern in args.patterns:
            if not any(matches(name, pattern) for name in names):
                print(f"tests/run: '{pattern}' is not a stage, and no test that a pattern selects has it in its name.\n"
                      "  tests/run --list names the stages. Some tests need --release or --long; with --list, these name their tests.",
                      file=sys.stderr)
                sys.exit(2)
        chosen = joined(jobs, found, chosen)
    return with_prerequisites(jobs, chosen)


def clean_commit() -> str | None:
    return None if git("status", "--porcelain") else git("rev-parse", "HEAD")[0]


def unfinished_run(words: list[str]) -> Progress:
    """The one with these arguments; without any, the newest."""
    runs = progress.unfinished()
    for run in runs:
        if not words or run.words == words:
            return run
    print(f"tests/run: there is no unfinished run{' with these arguments' if runs else ''}. To start one, omit --resume.", file=sys.stderr)
    for run in runs:
        print(f"  unfinished: {run.command}", file=sys.stderr)
    sys.exit(2)


def run_part(args: argparse.Namespace, resumed: Progress | None, jobs: Sequence[Job], print_rest: Callable[[], None]) -> int:
    """Only the part that finishes the run prints the line of totals, and only it can exit with 0."""
    run = resumed or progress.begin(args.selection)
    commit = clean_commit() if is_whole(args) and args.tier >= Tier.RELEASE else None
    if commit:
        RELEASE_PASSED.unlink(missing_ok=True)
    code = UNFINISHED
    try:
        Part(jobs, run, args.minutes).run()
    except KeyboardInterrupt:
        code = INTERRUPTED
    whole = Tally()
    for done in run.done.values():
        for result in done.results:
            whole.count(result)
    if left := [job for job in jobs if job.key not in run.done]:
        whole.print_exceptions()
        print(f"UNFINISHED: {len(left)} of {len(left) + len(run.done)} jobs are left; failures so far: {len(whole.failed)}. "
              f"To continue: {run.command} --resume")
        return code
    print_costs(run)
    print_rest()
    code = whole.conclude()
    if code == 0 and commit and commit == clean_commit() and not run.is_edited:
        RELEASE_PASSED.write_text(f"{commit}\n", encoding="ascii")
    run.remove()
    return code


def perform(args: argparse.Namespace, resumed: Progress | None) -> int:
    install_packages(args)
    # Full optimization would take a third of the short run. The gate and the larger runs test the machine code of a release.
    if args.tier == Tier.SHORT and not args.gate:
        os.environ.setdefault("CMAKE_BUILD_TYPE", "Quick")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's & ignores it, and the tested programs would inherit that
    if args.failed and Tier.LONG in failures.load(FAILED).values():
        args.tier = Tier.LONG
    if args.tier == Tier.LONG:
        ask_for_long_tests()
    if resumed:
        resumed.check_origin()
        print(f"resuming {resumed.command}: {len(resumed.done)} jobs are done", flush=True)
    try:
        lab, own = collect(ROOT / "tests" / "lab"), collect(ROOT / "tests" / "runner")
    except CollectionError as error:
        tally = Tally()
        tally.add(Result("collecting the tests", "failed", str(error)))
        return tally.conclude()
    if args.gate:
        configure()
        selected = gate(lab, own, args.selection[args.selection.index("--gate") + 1], changed.changes_between(args.gate))
        jobs, print_rest = selected.jobs, partial(print_left_by_gate, selected.left_out, args.gate)
    else:
        jobs, print_rest = select(args, lab, own), partial(print_left_out, lab, own, args.tier if is_whole(args) else Tier.LONG)
    if args.list:
        print(*names_in(some_tests(jobs, lambda job, _: job.stage != "build")), sep="\n")
        return 0
    if args.costs:
        configure()
        print_rest()
        costs.print_estimate(jobs)
        return 0
    if not jobs and not resumed:
        print("nothing to run: " + ("no test is recorded as failed" if args.failed else f"no file has changed since {args.changed}"))
        return 0
    return run_part(args, resumed, jobs, print_rest)


def main() -> int:
    args, resumed = parse(sys.argv[1:]), None
    if args.resume:
        resumed = unfinished_run(args.selection)
        args = parse([*resumed.words, *([] if args.minutes is None else [f"--minutes={args.minutes}"])])
    try:
        return perform(args, resumed)
    except DifferentBuild as error:
        print(f"tests/run: refusing to mix the results of different builds. Changed since the run began: {error}.\n"
              f"  Undo that and resume, or start again: {shlex.join(['tests/run', *args.selection])}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return INTERRUPTED


if __name__ == "__main__":
    sys.exit(main())
