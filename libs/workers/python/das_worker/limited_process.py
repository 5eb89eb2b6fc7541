"""Starts a program with a limit of CPU time. The new process sets the limit itself, because in a sandbox, no process
can set the limits of another one."""

from __future__ import annotations

import errno
import os
import signal

from das_sandbox.limits import limit_cpu

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence
    from typing import NoReturn


def start_limited(
    argv: list[str], files: Sequence[int], env: dict[str, str], cpu_s: float, default_signals: list[int]
) -> int:
    """Starts the program in its own process group and returns the process ID. `files`: the handles that become its
    descriptors 0, 1 and 2; `cpu_s`: the limit (seconds). Raises OSError if the program cannot be started; no process
    is left."""
    # The new process writes an error to this pipe if it cannot start the program. If the program starts, the pipe is
    # closed and stays empty.
    report, failed = os.pipe()
    with open(report, 'rb') as stream:
        try:
            pid = os.fork()
            if pid == 0:
                execute(argv, files, env, cpu_s, default_signals, failed)
        finally:
            os.close(failed)
        code = stream.read()
    if code:
        os.waitpid(pid, 0)
        raise OSError(int(code), os.strerror(int(code)))
    return pid


def execute(
    argv: list[str], files: Sequence[int], env: dict[str, str], cpu_s: float, default_signals: list[int], failed: int
) -> NoReturn:
    """Sets up the new process and replaces it with the program. Never returns."""
    try:
        os.setpgid(0, 0)
        for number, handle in enumerate(files):
            os.dup2(handle, number)
        for number in default_signals:
            signal.signal(number, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_SETMASK, ())
        limit_cpu(cpu_s)
        os.execvpe(argv[0], argv, env)
    except BaseException as fault:
        os.write(failed, b'%d' % (getattr(fault, 'errno', None) or errno.EINVAL))
    finally:
        os._exit(127)
