"""Applies a plan of sandbox.py to this process, and executes a program. It runs at every start of a node, so it imports little.

    sandbox_enter.py PLAN PROGRAM WORD...
"""

import ctypes
import marshal
import os
import resource
import sys

AT_FDCWD, AT_EMPTY_PATH, AT_RECURSIVE = -100, 0x1000, 0x8000
OPEN_TREE_CLONE, MOVE_MOUNT_F_EMPTY_PATH, MOUNT_ATTR_RDONLY = 1, 4, 1
PR_SET_KEEPCAPS, PR_SET_SECCOMP, PR_CAPBSET_READ, PR_CAPBSET_DROP, PR_SET_NO_NEW_PRIVS, PR_CAP_AMBIENT = 8, 22, 23, 24, 38, 47
SECCOMP_MODE_FILTER, PR_CAP_AMBIENT_RAISE, CAPABILITY_VERSION_3 = 2, 2, 0x20080522

libc = ctypes.CDLL(None, use_errno=True)


class Program(ctypes.Structure):
    """struct sock_fprog"""
    _fields_ = (("len", ctypes.c_ushort), ("filter", ctypes.c_char_p))


def call(function: str, *arguments: object) -> int:
    result: int = getattr(libc, function)(*(ctypes.c_long(value) if isinstance(value, int) else value for value in arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), f"{function}{arguments}: {os.strerror(ctypes.get_errno())}")
    return result


def make_read_only(tree: int, path: bytes = b"") -> None:
    attributes = (ctypes.c_uint64 * 4)(MOUNT_ATTR_RDONLY)
    call("mount_setattr", tree, path, AT_EMPTY_PATH | AT_RECURSIVE, attributes, ctypes.sizeof(attributes))


def clone_tree(path: str, is_writable: bool) -> int:
    tree = call("open_tree", AT_FDCWD, os.fsencode(path), OPEN_TREE_CLONE | AT_RECURSIVE | os.O_CLOEXEC)
    if not is_writable:
        make_read_only(tree)
    return tree


def attach_tree(tree: int, path: str) -> None:
    os.makedirs(path, exist_ok=True)
    call("move_mount", tree, b"", AT_FDCWD, os.fsencode(path), MOVE_MOUNT_F_EMPTY_PATH)


def restrict_files(read_only: bool, emptied: dict[str, str], kept: list[tuple[str, bool]], proc: str, tunables_read_only: bool) -> None:
    if os.stat("/proc/self/ns/mnt").st_ino == os.stat(f"/proc/{os.getppid()}/ns/mnt").st_ino:
        raise SystemExit("the sandbox needs a mount namespace of its own: start it with ip netns exec")
    trees = [(clone_tree(path, is_writable), path) for path, is_writable in kept]
    if read_only:
        make_read_only(AT_FDCWD, b"/")
    for path, options in emptied.items():
        if os.path.isdir(path):
            call("mount", b"tmpfs", path.encode(), b"tmpfs", 0, options.encode())
    os.umask(0o022)
    for tree, path in trees:
        attach_tree(tree, path)
    call("mount", b"proc", b"/proc", b"proc", 0, proc.encode())
    if tunables_read_only and os.path.isdir("/proc/sys"):
        attach_tree(clone_tree("/proc/sys", False), "/proc/sys")
    os.chdir("/")


def set_limits(nice: int, umask: int, descriptors: int) -> None:
    os.setpriority(os.PRIO_PROCESS, 0, nice)
    os.umask(umask)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))


def become(uid: int, gid: int, bounding: list[int], ambient: list[int]) -> None:
    number = 0
    while libc.prctl(PR_CAPBSET_READ, number, 0, 0, 0) >= 0:  # this kernel knows it
        if number not in bounding:
            call("prctl", PR_CAPBSET_DROP, number, 0, 0, 0)
        number += 1
    call("prctl", PR_SET_KEEPCAPS, 1, 0, 0, 0)
    os.setgroups([])
    os.setresgid(gid, gid, gid)
    os.setresuid(uid, uid, uid)
    mask = sum(1 << number for number in ambient)
    call("capset", (ctypes.c_uint32 * 2)(CAPABILITY_VERSION_3, 0), (ctypes.c_uint32 * 6)(mask, mask, mask))
    for number in ambient:
        call("prctl", PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, number, 0, 0)


def main(plan: str, *words: str) -> None:
    files, process, user, filters, environment = marshal.loads(bytes.fromhex(plan))
    restrict_files(**files)
    set_limits(**process)
    become(**user)
    call("prctl", PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    for code in filters:
        call("prctl", PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.byref(Program(len(code) // 8, code)), 0, 0)
    os.execve(words[0], words, {**os.environ, **environment})


if __name__ == "__main__":
    main(*sys.argv[1:])
