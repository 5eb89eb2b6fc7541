"""The guard: the parent of a Landlock worker that has the user ID of the node. Such a worker owns the node's files, and
Landlock would let it change their modes. So the kernel passes these calls to the guard, which performs them only inside
the writable folders (ADR 8; seccomp_unotify(2)). If the guard is gone, the calls fail."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import resource
import signal
import socket
import struct
import threading

from . import limits, native, seccomp
from .metadata_calls import METADATA_CALLS, METADATA_REQUESTS
from .metadata_change import Change
from .seccomp import ALLOW, ANY_BIT, ARGUMENTS, EQUAL, LOAD, NEW_LISTENER, NOTIFY, NUMBER, REFUSE, REQUEST, RETURN
from .seccomp_calls import IOCTL, SECCOMP
from .title import show_role

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn

# `seccomp_notif_resp`: ID, negative error number.
REPLY = struct.Struct('=Q8xi4x')
PR_SET_CHILD_SUBREAPER = 36


def fork_guarded(writable: list[str]) -> None:
    """Forks, and returns only in the child process. This process becomes its guard. Requires no_new_privs."""
    limits.die_with(os.getppid())
    # With Yama, only an ancestor can read the memory of a process. So the guard adopts processes that lose their parent.
    native.prctl(PR_SET_CHILD_SUBREAPER, 1)
    of_guard, of_worker = socket.socketpair()
    worker = os.fork()
    if worker != 0:
        show_role('guard')
        of_worker.close()
        guard(worker, of_guard, writable)
    with of_guard, of_worker:
        try:
            listener = seccomp.install(create_filter(NOTIFY), NEW_LISTENER)
        except OSError:
            # A process can have only one listener, and some container runtimes have taken it.
            seccomp.install(create_filter(REFUSE | errno.EPERM))
        else:
            socket.send_fds(of_worker, [b'L'], [listener])
            os.close(listener)


def create_filter(answer: int) -> bytes:
    """Returns a filter that gives this answer to changes of metadata. The main filter checks the architecture."""
    column, program = seccomp.get_column(), seccomp.Program()
    program.put(LOAD, NUMBER)
    for number in list_calls():
        program.put(EQUAL, number, yes='change')
    program.put(EQUAL, SECCOMP[column], yes='seccomp')
    program.put(EQUAL, IOCTL[column], no='allowed')
    program.put(LOAD, ARGUMENTS + 8)
    for request in METADATA_REQUESTS.values():
        program.put(EQUAL, request, yes='denied')
    program.put(RETURN, ALLOW)
    # Before Linux 6.12, a script can kill the guard. With its own listener, it could then permit its own calls.
    program.here('seccomp')
    program.put(LOAD, ARGUMENTS + 8)
    program.put(ANY_BIT, NEW_LISTENER, yes='denied')
    for place, value in (('allowed', ALLOW), ('denied', REFUSE | errno.EPERM), ('change', answer)):
        program.here(place)
        program.put(RETURN, value)
    return program.assemble()


def list_calls() -> dict[int, tuple[str, list[str]]]:
    """Returns the kind of change and the names of the arguments, by the number of the call on this machine."""
    column = seccomp.get_column()
    calls = METADATA_CALLS.values()
    return {number: (kind, names.split()) for numbers, kind, names in calls if (number := numbers[column])}


def guard(worker: int, connection: socket.socket, writable: list[str]) -> NoReturn:
    # Signals for the process group are meant for the worker.
    signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    for listener in socket.recv_fds(connection, 1, 1)[1]:
        threading.Thread(target=serve, args=(listener, writable), daemon=True).start()
    while True:
        pid, status = os.wait()
        if pid == worker:
            exit_like(os.waitstatus_to_exitcode(status))


def serve(listener: int, writable: list[str]) -> NoReturn:
    calls = list_calls()
    while True:
        # Both requests fail with ENOENT if a signal has interrupted the caller.
        with contextlib.suppress(FileNotFoundError, InterruptedError):
            request, thread, number, *values = REQUEST.unpack(
                fcntl.ioctl(listener, seccomp.RECEIVE, bytes(REQUEST.size))
            )
            (kind, names), error = calls[number], 0
            try:
                with Change(thread, kind, dict(zip(names, values))) as change:
                    change.perform(writable)
            except (OSError, OverflowError) as fault:
                error = getattr(fault, 'errno', None) or errno.EINVAL
            fcntl.ioctl(listener, seccomp.SEND, REPLY.pack(request, -error))


def exit_like(code: int) -> NoReturn:
    """Ends as the worker has ended, because the executor sees only this process. A negative code is a signal."""
    if code < 0:
        limits.lower(resource.RLIMIT_CORE, 0)
        with contextlib.suppress(OSError):
            signal.signal(-code, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [-code])
        signal.raise_signal(-code)
    os._exit(code)
