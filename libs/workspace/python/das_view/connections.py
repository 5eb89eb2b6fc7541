"""Detects an item that reaches for a service of its submitter's machine (ADR 104; seccomp_unotify(2)). On a copy, such
a connection would fail or reach a service of the node's owner, and a program can hide both. This check protects results,
and not the node: a hostile item can change an address after the check."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import socket
import struct

from das_sandbox import seccomp
from das_sandbox.seccomp import ALLOW, ARGUMENTS, EQUAL, LOAD, NEW_LISTENER, NOTIFY, NUMBER, RECEIVE, RETURN, SEND

from .crossings import MOVES, Crossings
from .local_services import LocalServices, is_remote

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from das_sandbox.json_types import JsonObject

# The calls that name a destination, with their numbers on x86_64 and aarch64.
CALLS = {'connect': (42, 203), 'sendto': (44, 206), 'sendmsg': (46, 211), 'sendmmsg': (307, 269)}
# With this flag (Linux 5.19), a signal does not interrupt a call while it is checked.
WAIT_KILLABLE = 32
CONTINUE = 1
# `seccomp_notif_resp`: ID, negative error number, flags. `msghdr` begins with the address and its length.
REPLY, NAME = struct.Struct('=Q8xiI'), struct.Struct('=QI')
# The sizes of `mmsghdr` and `sockaddr_storage` (bytes), and UIO_MAXIOV.
MESSAGE_BYTES, ADDRESS_BYTES_MAX, MESSAGES_MAX = 64, 128, 1024
UNIX = struct.pack('=H', socket.AF_UNIX)
# The C library tries these sockets for hosts and users, and has other sources.
NAME_SERVICES = ('/run/systemd/resolve/', '/run/systemd/userdb/')
# The C library asks nscd for every user and host. The view would refuse its socket, so it is reported as missing.
NSCD = tuple(UNIX + path for path in (b'/var/run/nscd/socket\0', b'/run/nscd/socket\0'))


class ConnectionWatch:
    """Checks the calls of this process's future children. This process itself must name no destination afterwards,
    because it would wait for its own reply. The constructor raises OSError before Linux 5.5, and if a container runtime
    has taken the only listener. `announce` is called once, before the first call to another machine continues.
    A process has only one listener, so this class also passes on the links and renames of a view with `shared` folders."""

    def __init__(
        self, root: str, shared: Sequence[str], refuse: Callable[[JsonObject], None], announce: Callable[[], None]
    ) -> None:
        self._announce, self._has_announced = announce, False
        self._services, self._refuse = LocalServices(root), refuse
        self._crossings = Crossings(root, self._services.processes, shared)
        column = seccomp.get_column()
        moves = {numbers[column]: name for name, (numbers, _) in MOVES.items() if shared and numbers[column] >= 0}
        self._calls = {numbers[column]: name for name, numbers in CALLS.items()} | moves
        try:
            self.listener = seccomp.install(create_filter(list(moves)), NEW_LISTENER | WAIT_KILLABLE)
        except OSError:
            self.listener = seccomp.install(create_filter(list(moves)), NEW_LISTENER)
        # A kernel that cannot continue a call rejects the flag before it searches for the request.
        with contextlib.suppress(FileNotFoundError):
            fcntl.ioctl(self.listener, SEND, REPLY.pack(0, 0, CONTINUE))

    def answer(self) -> None:
        """Handles one call. A refusal precedes the reply, so the part cannot end without it."""
        # The requests and the memory are missing if a signal has interrupted or killed the caller.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, InterruptedError):
            received = fcntl.ioctl(self.listener, RECEIVE, bytes(seccomp.REQUEST.size))
            request, thread, number, *values = seccomp.REQUEST.unpack(received)
            call = self._calls[number]
            error = (self._check_move if call in MOVES else self._check)(thread, call, values)
            fcntl.ioctl(self.listener, SEND, REPLY.pack(request, -error, 0 if error else CONTINUE))

    def _check_move(self, thread: int, call: str, values: list[int]) -> int:
        if not self._crossings.crosses(thread, call, values):
            return 0
        self._refuse({'kind': 'unsupported', 'detail': 'links or moves a file between software and another folder'})
        return errno.EXDEV

    def _check(self, thread: int, call: str, values: list[int]) -> int:
        """Returns the error number for the caller, or 0."""
        addresses: set[bytes] = set()
        try:
            with open('%s/%d/mem' % (self._services.processes, thread), 'rb', buffering=0) as memory:
                addresses = set(read_addresses(memory.fileno(), call, values))
            if any((address + b'\0').startswith(NSCD) for address in addresses):
                return errno.ENOENT
            service = next(filter(None, (self._find_service(thread, address) for address in addresses)), None)
        except (FileNotFoundError, ProcessLookupError):
            raise
        except (OSError, OverflowError, struct.error):
            service = 'an address that the node cannot check'
        if service is None:
            if not self._has_announced and any(map(is_remote, addresses)):
                self._announce()
                self._has_announced = True
            return 0
        self._refuse({'kind': 'unsupported', 'detail': 'connects to ' + service})
        return errno.EACCES

    def _find_service(self, thread: int, address: bytes) -> str | None:
        path = address[2:].partition(b'\0')[0] if address.startswith(UNIX) else b''
        if not path:
            return self._services.find(address)
        # The view shows a socket of the submitter as a regular file, which the kernel would reject without a request.
        file = self._crossings.find_file(thread, os.fsdecode(path))
        return 'the socket ' + ascii(file)[1:-1][:150] if file and not file.startswith(NAME_SERVICES) else None


def create_filter(others: list[int]) -> bytes:
    """The main filter of the worker checks the architecture."""
    column, program = seccomp.get_column(), seccomp.Program()
    program.put(LOAD, NUMBER)
    for number in [CALLS[name][column] for name in ('connect', 'sendmsg', 'sendmmsg')] + others:
        program.put(EQUAL, number, yes='check')
    program.put(EQUAL, CALLS['sendto'][column], no='allowed')
    # `send` is a `sendto` whose address has the length 0.
    program.put(LOAD, ARGUMENTS + 8 * 5)
    program.put(EQUAL, 0, no='check')
    for place, value in (('allowed', ALLOW), ('check', NOTIFY)):
        program.here(place)
        program.put(RETURN, value)
    return program.assemble()


def read_addresses(memory: int, call: str, values: list[int]) -> Iterator[bytes]:
    """Yields each `sockaddr` of a call."""
    if call in ('connect', 'sendto'):
        places = [values[1:3] if call == 'connect' else values[4:6]]
    else:
        count = 1 if call == 'sendmsg' else min(values[2] & 0xFFFFFFFF, MESSAGES_MAX)
        places = [NAME.unpack(os.pread(memory, NAME.size, values[1] + MESSAGE_BYTES * at)) for at in range(count)]
    for pointer, size in places:
        if pointer != 0:
            yield os.pread(memory, min(size & 0xFFFFFFFF, ADDRESS_BYTES_MAX), pointer)
