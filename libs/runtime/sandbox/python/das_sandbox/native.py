"""System calls that Python does not provide. Each raises an OSError that names the call."""

from __future__ import annotations

import ctypes
import os

# PyDLL keeps the interpreter lock during a call. With CDLL, a process that `clone` created would have to acquire the
# lock again. It could wait forever, because the thread that holds the lock may exist only in the parent process.
libc = ctypes.PyDLL(None, use_errno=True)

CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC, CLONE_NEWUSER = 0x00020000, 0x04000000, 0x08000000, 0x10000000
CLONE_NEWPID, CLONE_NEWNET = 0x20000000, 0x40000000
MS_RDONLY, MS_NOSUID, MS_NODEV, MS_NOEXEC, MS_REMOUNT = 1, 2, 4, 8, 32
MS_BIND, MS_REC, MS_PRIVATE = 4096, 16384, 1 << 18
PR_SET_PDEATHSIG, PR_SET_DUMPABLE, PR_SET_NO_NEW_PRIVS = 1, 4, 38
CLONE = {'x86_64': 56, 'aarch64': 220}
CAPABILITIES_V3 = 0x20080522


def checked(result: int, what: str) -> int:
    if result < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code), what)
    return result


def syscall(number: int, what: str, *arguments: int | ctypes.c_char_p | None) -> int:
    wide = [ctypes.c_long(value) if isinstance(value, int) else value for value in arguments]
    return checked(libc.syscall(ctypes.c_long(number), *wide), what)


def prctl(option: int, value: int) -> None:
    checked(
        libc.prctl(option, ctypes.c_ulong(value), ctypes.c_ulong(0), ctypes.c_ulong(0), ctypes.c_ulong(0)),
        'prctl %d' % option,
    )


def clone(flags: int) -> int:
    """Forks this process into new namespaces. Returns 0 in the child process. `unshare` would need a second fork,
    because it does not move the calling process to the new PID namespace."""
    sigchld = 17
    return syscall(CLONE[os.uname().machine], 'clone', flags | sigchld, 0, 0, 0, 0)


def mount(source: str | None, target: str, kind: str | None, flags: int, options: str | None = None) -> None:
    texts = [None if text is None else os.fsencode(text) for text in (source, target, kind, options)]
    checked(libc.mount(texts[0], texts[1], texts[2], ctypes.c_ulong(flags), texts[3]), 'mount %s' % target)


def drop_capabilities() -> None:
    """Drops all capabilities of this process. A user other than root cannot get them back."""
    header = (ctypes.c_uint32 * 2)(CAPABILITIES_V3, 0)
    checked(libc.capset(header, (ctypes.c_uint32 * 6)()), 'capset')
