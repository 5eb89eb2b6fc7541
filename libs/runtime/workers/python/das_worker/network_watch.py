"""Proves that the confined items on a host with its own programs have reached no other process or machine. Only such
items may run again for free. A thread of the worker sees each call that names a destination (seccomp_unotify(2))."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import socket
import struct
import threading
from queue import SimpleQueue

from das_sandbox import seccomp
from das_sandbox.seccomp import ABOVE, ALLOW, ARGUMENTS, EQUAL, LOAD, NOTIFY, NUMBER, REFUSE, RETURN

# The executor creates this file empty. It has one byte for as long as the proof holds.
MARK = '.das-network'
# The numbers on x86_64 and aarch64.
CONNECT, SENDTO, SENDMSG, SENDMMSG = (42, 203), (44, 206), (46, 211), (307, 269)
# A ring makes its connections without a system call. Programs use another way if they cannot create one.
IO_URING_SETUP = 425
# The calls with which a program for i386 or 32-bit ARM creates a socket.
FOREIGN_SOCKET_CALLS = (102, 359, 281)
# With this flag (Linux 5.19), a signal does not interrupt a call while it is checked.
WAIT_KILLABLE = 32
# `seccomp_notif_resp` with the flag that lets the call continue.
REPLY, CONTINUE = struct.Struct('=Q8xiI'), 1
# `msghdr` begins with the address and its length. The size of `mmsghdr` follows (bytes).
NAME, MESSAGE_BYTES = struct.Struct('=QI'), 64
ADDRESS_BYTES_MAX, MESSAGES_MAX = 128, 1024
# The C library asks these for hosts and users. getaddrinfo(3) connects to port 0 to sort addresses, and sends nothing.
NAME_PORTS = (0, 53)
NAME_SERVICES = (b'/var/run/nscd/', b'/run/nscd/', b'/run/systemd/resolve/', b'/run/systemd/userdb/', b'/var/lib/sss/')


def open_mark() -> int | None:
    """Must be called in the folder of the worker, before its writes are confined."""
    with contextlib.suppress(OSError):
        return os.open(MARK, os.O_WRONLY)
    return None


def watch_network(mark: int) -> None:
    """Watches this thread, and all that it starts later. Leaves the mark empty if the machine does not permit that.
    Requires no_new_privs."""
    listeners: SimpleQueue[int] = SimpleQueue()
    # The thread must exist before the filter, which would otherwise apply to it too.
    threading.Thread(target=lambda: serve(listeners.get(), mark), daemon=True).start()
    with contextlib.suppress(OSError, ValueError):
        listener = seccomp.install(create_filter(), seccomp.NEW_LISTENER | WAIT_KILLABLE)
        os.ftruncate(mark, 1)
        listeners.put(listener)


def create_filter() -> bytes:
    column, program = seccomp.get_column(), seccomp.Program()
    program.put(LOAD, seccomp.ARCHITECTURE)
    program.put(EQUAL, seccomp.ARCHITECTURES[os.uname().machine], no='foreign')
    program.put(LOAD, NUMBER)
    program.put(ABOVE, seccomp.X32, yes='notify')
    program.put(EQUAL, IO_URING_SETUP, yes='missing')
    for numbers in (CONNECT, SENDMSG, SENDMMSG):
        program.put(EQUAL, numbers[column], yes='notify')
    program.put(EQUAL, SENDTO[column], no='allow')
    # `send` is a `sendto` whose address has the length 0.
    program.put(LOAD, ARGUMENTS + 8 * 5)
    program.put(EQUAL, 0, yes='allow', no='notify')
    program.here('foreign')
    program.put(LOAD, NUMBER)
    program.put(EQUAL, IO_URING_SETUP, yes='missing')
    for number in FOREIGN_SOCKET_CALLS:
        program.put(EQUAL, number, yes='notify')
    for place, answer in (('allow', ALLOW), ('notify', NOTIFY), ('missing', REFUSE | errno.ENOSYS)):
        program.here(place)
        program.put(RETURN, answer)
    return program.assemble()


def serve(listener: int, mark: int) -> None:
    """Lets every call continue. The mark precedes the first one that can have an effect."""
    is_used = False
    while True:
        # The request is missing if a signal has killed the caller.
        with contextlib.suppress(FileNotFoundError, InterruptedError):
            received = fcntl.ioctl(listener, seccomp.RECEIVE, bytes(seccomp.REQUEST.size))
            request, thread, number, *values = seccomp.REQUEST.unpack(received)
            if not is_used and may_have_effect(thread, number, values):
                is_used = True
                os.ftruncate(mark, 0)
            fcntl.ioctl(listener, seccomp.SEND, REPLY.pack(request, 0, CONTINUE))


def may_have_effect(thread: int, number: int, values: list[int]) -> bool:
    column = seccomp.get_column()
    try:
        with open('/proc/%d/mem' % thread, 'rb', buffering=0) as file:
            memory = file.fileno()
            if number in (CONNECT[column], SENDTO[column]):
                places = [values[1:3] if number == CONNECT[column] else values[4:6]]
            elif number in (SENDMSG[column], SENDMMSG[column]):
                count = 1 if number == SENDMSG[column] else min(values[2] & 0xFFFFFFFF, MESSAGES_MAX)
                starts = range(values[1], values[1] + MESSAGE_BYTES * count, MESSAGE_BYTES)
                places = [NAME.unpack(os.pread(memory, NAME.size, start)) for start in starts]
            else:
                return True
            sizes = [(pointer, min(size & 0xFFFFFFFF, ADDRESS_BYTES_MAX)) for pointer, size in places if pointer != 0]
            return not all(is_lookup(os.pread(memory, size, pointer)) for pointer, size in sizes)
    except (OSError, OverflowError, struct.error):
        return True


def is_lookup(address: bytes) -> bool:
    family = int.from_bytes(address[:2], 'little')
    if family in (socket.AF_INET, socket.AF_INET6):
        return int.from_bytes(address[2:4], 'big') in NAME_PORTS
    if family == socket.AF_UNIX:
        return address[2:].startswith(NAME_SERVICES)
    return family in (socket.AF_UNSPEC, socket.AF_NETLINK)
