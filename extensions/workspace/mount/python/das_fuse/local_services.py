"""Decides whether a socket address would mean a service of the submitter's machine."""

from __future__ import annotations

import contextlib
import os
import socket

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

# The node's own resolver answers on port 53. getaddrinfo(3) connects to port 0 to sort addresses, and sends nothing.
IGNORED_PORTS = (0, 53)
MAPPED_PREFIX = bytes(10) + b'\xff\xff'
TCP_LISTEN = b'0A'


class LocalServices:
    """`root`: the FUSE mount point. All methods raise OSError."""

    def __init__(self, root: str) -> None:
        # This /proc has only the processes of the mount. A path through the mount would cost a request each time.
        self.processes = '/proc/self/fd/%d' % os.open(root + '/proc', os.O_PATH)

    def find(self, address: bytes) -> str | None:
        """Returns the name of the service, or None if the remote worker can make the connection. The caller checks a socket with
        a path."""
        family = int.from_bytes(address[:2], 'little')
        if family == socket.AF_UNIX and address[2:3] == b'\0':
            name = address[2:].replace(b'\0', b'@')
            return None if self._owns(set(list_named_sockets(name))) else 'the socket ' + ascii(name)[2:-1][:150]
        host, port = read_endpoint(address)
        if not is_local(host) or port in IGNORED_PORTS:
            return None
        return None if self._owns(set(list_port_sockets(port))) else 'localhost:%d' % port

    def _owns(self, sockets: set[bytes]) -> bool:
        """A socket of the node's owner can share the port, with another address, and could get the connection."""
        return bool(sockets) and sockets <= self._list_own()

    def has_network_socket(self) -> bool:
        """Returns False only if the processes of the mount have nothing but Unix sockets. Never raises."""
        try:
            return not self._list_own(FileNotFoundError) <= {row[6] for row in read_table('unix', 7)}
        except OSError:
            return True

    def _list_own(self, ignored: type[OSError] = OSError) -> set[bytes]:
        """Returns the inode numbers of the sockets that the processes of the mount have open."""
        targets = []
        for process in filter(str.isdigit, os.listdir(self.processes)):
            folder = ('%s/%s/fd/' % (self.processes, process)).encode()
            # Processes end and close files at any time.
            with contextlib.suppress(ignored):
                for name in os.listdir(folder):
                    with contextlib.suppress(ignored):
                        targets.append(os.readlink(folder + name))
        return {target[8:-1] for target in targets if target.startswith(b'socket:[')}


def read_endpoint(address: bytes) -> tuple[bytes, int]:
    """Returns the host and the port of an Internet address. Any other address has the port 0."""
    family = int.from_bytes(address[:2], 'little')
    if family not in (socket.AF_INET, socket.AF_INET6):
        return b'', 0
    return address[8:24] if family == socket.AF_INET6 else address[4:8], int.from_bytes(address[2:4], 'big')


def is_remote(address: bytes) -> bool:
    """Returns whether a call with this address can have an effect on another machine."""
    host, port = read_endpoint(address)
    return port not in IGNORED_PORTS and not is_local(host)


def is_local(host: bytes) -> bool:
    """The unspecified addresses 0.0.0.0 and :: lead to this machine too."""
    host = host.removeprefix(MAPPED_PREFIX)
    return not any(host) or (host[0] == 127 if len(host) == 4 else host == bytes(15) + b'\1')


def read_table(name: str, columns: int = -1) -> list[list[bytes]]:
    """Returns the rows of a table of sockets (proc_net(5)). A kernel without IPv6 lacks some tables."""
    with contextlib.suppress(FileNotFoundError), open('/proc/net/' + name, 'rb') as file:
        return [line.rstrip(b'\n').split(None, columns) for line in file][1:]
    return []


def list_port_sockets(port: int) -> Iterator[bytes]:
    """Yields the inode numbers of the sockets that receive on a port. The protocol does not count, because
    getaddrinfo(3) also connects a UDP socket to the port of a TCP server."""
    for table in ('tcp', 'tcp6', 'udp', 'udp6'):
        for row in read_table(table):
            if row[1].endswith(b':%04X' % port) and (row[3] == TCP_LISTEN or table.startswith('udp')):
                yield row[9]


def list_named_sockets(name: bytes) -> Iterator[bytes]:
    """Yields the inode numbers of the Unix sockets with a name. A connection that is not accepted yet has none."""
    return (row[6] for row in read_table('unix', 7) if row[7:] == [name] and row[6] != b'0')
