"""Limits that a worker sets for itself: first the limits of the node, and later the limits of its job. Memory is
not among them, because these limits would count what a program only reserves. The reaper limits it (ADR 8)."""

from __future__ import annotations

import contextlib
import ctypes
import math
import os
import resource
import signal
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import NoReturn

    from das_sandbox.json_types import JsonObject

PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36
OOM_SCORE_MAX = 1000
# Since this Linux version, the processes of a user namespace are counted separately from the user's other processes.
COUNTS_NAMESPACES = (5, 14)


def die_with(parent: int) -> None:
    """Makes the kernel kill this process when its parent exits, even if the parent was killed with SIGKILL. The child
    processes of the script are stopped by the reaper."""
    if sys.platform == 'linux':
        ctypes.CDLL(None, use_errno=True).prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
    # If the parent exited before the call above, the kernel does not kill this process. So it exits here.
    if os.getppid() != parent:
        os._exit(70)


def adopt_orphans() -> None:
    """Makes this process the parent of each descendant whose own parent exits."""
    ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def kill_first(pid: int | str) -> None:
    """Makes the kernel prefer a process and its future child processes to all others when the machine runs out of
    memory. Does nothing if the process has exited, or if /proc is missing or read-only."""
    with contextlib.suppress(OSError), open('/proc/%s/oom_score_adj' % pid, 'w') as file:
        file.write(str(OOM_SCORE_MAX))


def confine(most: JsonObject) -> None:
    """Sets the limits of the node, which apply until the job of the worker is known."""
    lower(resource.RLIMIT_CORE, 0)
    # The kernel does not apply the limit of processes to root.
    allow(most['fileBytes'], most['processes'], os.getuid() != 0)
    os.umask(0o077)


def become(argv: list[str], env: Mapping[str, str]) -> NoReturn:
    """Replaces this process with another program. Python ignores SIGPIPE and SIGXFSZ, but other programs expect the
    default action."""
    for ignored in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored, signal.SIG_DFL)
    os.execve(argv[0], argv, env)


def allow(file_bytes: int, processes: int, counts_processes: bool) -> None:
    """Sets the limits of a job. Limits that are already lower stay unchanged. `counts_processes`: the kernel counts the
    processes of this worker separately from all others."""
    lower(resource.RLIMIT_FSIZE, file_bytes)
    if hasattr(resource, 'RLIMIT_NPROC') and counts_processes:
        lower(resource.RLIMIT_NPROC, processes)


def allow_cpu(cpu_ms: float | None) -> None:
    """Lets this process use `cpu_ms` more CPU time. After that, the process receives SIGXCPU. The kernel limits the
    total CPU time since the start of the process, in whole seconds."""
    if cpu_ms is None:
        return
    usage = resource.getrusage(resource.RUSAGE_SELF)
    _, hard = resource.getrlimit(resource.RLIMIT_CPU)
    # Rounded up, because the kernel counts clock ticks and whole seconds.
    soft = math.floor(usage.ru_utime + usage.ru_stime + cpu_ms / 1000) + 1
    resource.setrlimit(resource.RLIMIT_CPU, (soft if hard == resource.RLIM_INFINITY else min(soft, hard), hard))


def format_cpu_limit(cpu_s: float) -> str:
    """Returns shell text that limits the CPU time of a new shell, and of the commands after this text. A process that
    ignores SIGXCPU is killed a second later."""
    _, inherited = resource.getrlimit(resource.RLIMIT_CPU)
    soft = max(1, math.ceil(cpu_s))
    hard = soft + 1 if inherited == resource.RLIM_INFINITY else min(soft + 1, inherited)
    return 'ulimit -S -t %d && ulimit -H -t %d || exit 126; ' % (min(soft, hard), hard)


def lower(which: int, value: int) -> None:
    """Lowers a limit. A limit that is already lower stays unchanged."""
    _, hard = resource.getrlimit(which)
    lowered = value if hard == resource.RLIM_INFINITY else min(value, hard)
    resource.setrlimit(which, (lowered, lowered))


def limit_process(pid: int, wanted: Mapping[str, list[int | None]]) -> None:
    """Sets the soft and hard limits of another process of this user. None is unlimited. Does nothing if the process has
    exited."""
    for name, values in wanted.items():
        soft, hard = (resource.RLIM_INFINITY if value is None else value for value in values)
        with contextlib.suppress(OSError, ValueError, OverflowError, AttributeError):
            resource.prlimit(pid, getattr(resource, 'RLIMIT_' + name), (soft, hard))


def namespaces_are_counted() -> bool:
    return tuple(map(int, os.uname().release.split('-')[0].split('.')[:2])) >= COUNTS_NAMESPACES


def end_group() -> NoReturn:
    """Kills the worker and the background processes of its script, because their results are no longer needed."""
    # The group is led by the worker or by its guard.
    if os.getpgrp() in (os.getpid(), os.getppid()):
        os.killpg(0, signal.SIGKILL)
    os._exit(70)
