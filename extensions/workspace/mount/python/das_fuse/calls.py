"""Watches the system calls that would fail only on a remote worker, and that the FUSE server never sees (ADR 29; seccomp_unotify(2)).
A program can hide such an error, so its part falls back."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import socket
import struct

from das_sandbox import seccomp
from das_sandbox.seccomp import NEW_LISTENER, RECEIVE, SEND

from .acl import ACCESS_ACL, DEFAULT_ACL
from .call_filter import ATTRIBUTE_CALLS, HANDOVER_FLAGS, OWNER_CALLS, UNCHANGED, create_filter, name_calls
from .connections import CALLS, ConnectionWatch
from .crossings import AT_FDCWD, MOVES, Crossings
from .local_services import LocalServices
from .outcomes import Fallback

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

# With this flag (Linux 5.19), a signal does not interrupt a call while it is checked.
WAIT_KILLABLE = 32
CONTINUE = 1
# `seccomp_notif_resp`: ID, negative error number, flags.
REPLY = struct.Struct('=Q8xiI')
# Only these denied calls fail without a fallback. Libraries such as libuv, libudev and MPI try them at their start, and
# then use another way.
PROBES = ('io_uring_setup', 'name_to_handle_at', 'process_vm_readv', 'socket')


def apply_filter(plan: JsonObject, init: socket.socket, message: bytes) -> None:
    """Filters the calls of this process and its children, and sends the listener with a message. Raises OSError before
    Linux 5.5, and if a container runtime has taken the only listener."""
    program = create_filter((plan['uid'], plan['gid']), 'software' in plan)
    try:
        listener = seccomp.install(program, NEW_LISTENER | WAIT_KILLABLE)
    except OSError:
        listener = seccomp.install(program, NEW_LISTENER)
    # A kernel that cannot continue a call rejects the flag before it searches for the request.
    with contextlib.suppress(FileNotFoundError):
        fcntl.ioctl(listener, SEND, REPLY.pack(0, 0, CONTINUE))
    init.sendmsg([message], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, struct.pack('i', listener))], HANDOVER_FLAGS)
    # The holder of the listener could permit each denied call.
    os.close(listener)


class CallWatch:
    """`root`: the mount point of the FUSE file system. `announce` is called before the first call to another machine continues."""

    def __init__(
        self, plan: JsonObject, root: str, fall_back: Callable[[JsonObject], None], announce: Callable[[], None]
    ) -> None:
        services = LocalServices(root)
        self._uid, self._fall_back, self._names = plan['uid'], fall_back, name_calls()
        self._paths = Crossings(root, services.processes, plan.get('software', {}).get('folders', []))
        self.connections = ConnectionWatch(services, self._paths, announce)
        self._checks: dict[str, Callable[[int, str, list[int]], int]] = {
            **dict.fromkeys(CALLS, self.connections.check),
            **dict.fromkeys(MOVES, self._check_move),
            **dict.fromkeys(OWNER_CALLS, self._check_owner),
            **dict.fromkeys(ATTRIBUTE_CALLS, self._check_attribute),
        }

    def answer(self, listener: int) -> None:
        """Handles one call. A fallback precedes the reply, so the part cannot end without it."""
        # The requests and the memory are missing if a signal has interrupted or killed the caller.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, InterruptedError):
            received = fcntl.ioctl(listener, RECEIVE, bytes(seccomp.REQUEST.size))
            request, thread, number, *values = seccomp.REQUEST.unpack(received)
            call = self._names[number]
            try:
                # Each check returns the error number for the caller, or 0.
                error = self._checks.get(call, deny)(thread, call, values)
            except Fallback as fallback:
                self._fall_back(fallback.fields)
                error = errno.EACCES
            fcntl.ioctl(listener, SEND, REPLY.pack(request, -error, 0 if error else CONTINUE))

    def _check_move(self, thread: int, call: str, values: list[int]) -> int:
        if self._paths.crosses(thread, call, values):
            raise Fallback('unsupported', detail='links or moves a file between software and another folder')
        return 0

    def _check_owner(self, thread: int, call: str, values: list[int]) -> int:
        """Only root can give a file away. All other outcomes depend on the groups of the submitter, or on the path."""
        uid = values[OWNER_CALLS[call][1]] & UNCHANGED
        place = {'fchown': [values[0], 0], 'fchownat': values[:2]}.get(call, [AT_FDCWD, values[0]])
        if self._uid != 0 and uid not in (self._uid, UNCHANGED) and self._paths.exists(thread, *place):
            return errno.EPERM
        raise Fallback('unsupported', detail='changes the owner or the group of a file')

    def _check_attribute(self, thread: int, _call: str, values: list[int]) -> int:
        with contextlib.suppress(OSError, OverflowError):
            if self._paths.read_text(thread, values[1]) not in (ACCESS_ACL, DEFAULT_ACL):
                return 0
        raise Fallback('unsupported', detail='changes an access control list or an extended attribute')


def deny(_thread: int, call: str, _values: list[int]) -> int:
    if call in PROBES:
        return errno.EPERM
    raise Fallback('unsupported', detail='makes a call of %s that remote execution does not permit' % call)
