"""Asks git about the source tree in the current directory, which may be a clone, a shallow clone or an unpacked source archive."""

import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path


def git(*words: str, codes: Sequence[int] = (0,)) -> list[str]:
    """Naming the repository lets root read a user's clone. An archive gets an empty one, in which all of its files are untracked."""
    with tempfile.TemporaryDirectory() as empty:
        repository = ".git" if Path(".git").exists() else empty
        if repository == empty:
            subprocess.run(["git", "init", "--quiet", "--bare", "--template=", empty], capture_output=True, check=True)
        done = subprocess.run(["git", f"--git-dir={repository}", "--work-tree=.", "--no-optional-locks", "-c", "core.quotePath=false", *words],
                              text=True, capture_output=True, check=False)
    if done.returncode not in codes:
        sys.exit(f"{done.stderr}git {words[0]} failed")
    return done.stdout.splitlines()


def files(*patterns: str) -> list[str]:
    """Also those that are not committed yet."""
    return sorted(path for path in git("ls-files", "--cached", "--others", "--exclude-standard", "--", *patterns) if Path(path).exists())


def has_commit(name: str) -> bool:
    return bool(git("rev-parse", "--verify", "--quiet", f"{name}^{{commit}}", codes=(0, 1)))


def releases() -> dict[str, str]:
    """The commit of each released version."""
    return dict(line.split() for line in Path("deploy/releases").read_text(encoding="utf-8").splitlines() if line[:1].isdigit())
