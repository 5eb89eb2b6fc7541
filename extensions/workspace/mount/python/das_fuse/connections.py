"""Detects an item that reaches for a service of its submitter's machine (ADR 29; seccomp_unotify(2)). On a remote node, such
a connection would fail or reach a service of the node's owner, and a program can hide both. This check protects results,
and not the node: a hostile item can change an address after the check."""

from __future__ import annotations

import errno
import os
import socket
import struct

from .local_services import is_remote
from .outcomes import Fallback

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from .crossings import Crossings
    from .local_services import LocalServices

# The calls that name a destination, with their numbers on x86_64 and aarch64.
CALLS = {'connect': (42, 203), 'sendto': (44, 206), 'sendmsg': (46, 211), 'sendmmsg': (307, 269)}
# `msghdr` begins with the address and its length.
NAME = struct.Struct('=QI')
# The sizes of `mmsghdr` and `sockaddr_storage` (bytes), and UIO_MAXIOV.
MESSAGE_BYTES, ADDRESS_BYTES_MAX, MESSAGES_MAX = 64, 128, 1024
UNIX = struct.pack('=H', socket.AF_UNIX)
# The C library tries these sockets for hosts and users, and has other sources.
NAME_SERVICES = ('/run/systemd/resolve/', '/run/systemd/userdb/')
# The C library asks nscd for every user and host. The FUSE server would refuse its socket, so it is reported as missing.
NSCD = tuple(UNIX + path for path in (b'/var/run/nscd/socket\0', b'/run/nscd/socket\0'))


class ConnectionWatch:
    """`announce` is called before the first call to another machine continues."""

    def __init__(self, services: LocalServices, crossings: Crossings, announce: Callable[[], None]) -> None:
        self._services, self._crossings = services, crossings
        self._announce, self._has_announced = announce, False

    def check(self, thread: int, call: str, values: list[int]) -> int:
        """Returns the error number for the caller, or 0. Raises Fallback."""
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
        raise Fallback('unsupported', detail='connects to ' + service)

    def begin_part(self) -> bool:
        """Returns whether a connection of an earlier part can still be open. Otherwise the next one is announced."""
        self._has_announced = self._has_announced and self._services.has_network_socket()
        return self._has_announced

    def _find_service(self, thread: int, address: bytes) -> str | None:
        path = address[2:].partition(b'\0')[0] if address.startswith(UNIX) else b''
        if not path:
            return self._services.find(address)
        # The mount shows a socket of the submitter as a regular file, which the kernel would reject without a request.
        file = self._crossings.find_file(thread, os.fsdecode(path))
        return 'the socket ' + ascii(file)[1:-1][:150] if file and not file.startswith(NAME_SERVICES) else None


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
