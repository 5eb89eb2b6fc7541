"""Creates the filter that the kernel applies to each system call of a worker, as a BPF program."""

from __future__ import annotations

import ctypes
import errno
import os
import socket
import stat
import struct
from functools import lru_cache

from . import native
from .seccomp_calls import CALLER_ONLY, DENIED, HIGHEST, JUDGED, OPENAT2, SECCOMP, SHARED_OBJECTS, WITH_FLAGS, WITH_MODE

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Hashable

LOAD, EQUAL, ABOVE, ANY_BIT, AND, RETURN = 0x20, 0x15, 0x35, 0x45, 0x54, 0x06
ALLOW, REFUSE, KILL = 0x7FFF0000, 0x00050000, 0x80000000
# The answer that passes a call to a listener, the flag that creates one, and its two requests (seccomp_unotify(2)).
NOTIFY, NEW_LISTENER = 0x7FC00000, 8
RECEIVE, SEND = 0xC0502100, 0xC0182101
# `seccomp_notif`: ID, thread, number of the call, arguments.
REQUEST = struct.Struct('=QI4xi12x6Q')
NUMBER, ARCHITECTURE = 0, 4
# Position of the first argument in the data that the filter reads about a system call (bytes). Each argument has 8
# bytes, but only the lower 4 bytes matter. These come first, because both architectures are little endian.
ARGUMENTS = 16
ARCHITECTURES = {'x86_64': 0xC000003E, 'aarch64': 0xC00000B7}
# Numbers from this one upwards belong to the x32 ABI, which offers the same calls under other numbers. The filter does
# not check these numbers, so it kills a process that uses them.
X32 = 0x40000000
NEW_NAMESPACES = 0x7E020000
TYPE_MASK = 0xF
NETLINK_ROUTE = 0
SET_MODE_FILTER = 1
# O_CREAT and __O_TMPFILE. Without them, `open` ignores its mode.
CREATING = 0o20000100


class Program:
    """A program in classic BPF, with labels as the targets of jumps. A jump goes forward, by at most 255
    instructions."""

    def __init__(self) -> None:
        self._steps = []
        self._places = {}

    def put(self, code: int, value: int = 0, yes: Hashable = None, no: Hashable = None) -> None:
        self._steps.append((code, value, yes, no))

    def here(self, place: Hashable) -> None:
        self._places[place] = len(self._steps)

    def assemble(self) -> bytes:
        return b''.join(
            struct.pack('=HBBI', code, self._jump(at, yes), self._jump(at, no), value)
            for at, (code, value, yes, no) in enumerate(self._steps)
        )

    def _jump(self, at: int, place: Hashable) -> int:
        return 0 if place is None else self._places[place] - at - 1


@lru_cache
def filter_for(machine: str, network: bool, namespaces: bool, denial: int = REFUSE | errno.EPERM) -> bytes:
    """Returns the BPF program. `network`: the job may use the internet. `namespaces`: the worker has its own
    namespaces, so it cannot reach sockets, processes and IPC objects of the machine.
    Without namespaces, the filter protects the processes and IPC objects of the machine instead. Without
    namespaces and internet, the worker can create only connected pairs of sockets.
    `denial`: the answer to a denied call."""
    column = list(ARCHITECTURES).index(machine)
    program = Program()
    program.put(LOAD, ARCHITECTURE)
    program.put(EQUAL, ARCHITECTURES[machine], no='kill')
    program.put(LOAD, NUMBER)
    if machine == 'x86_64':
        program.put(ABOVE, X32, yes='kill')
    program.put(ABOVE, HIGHEST + 1, yes='unknown')
    check_files(program, column)
    for name, numbers in JUDGED.items():
        program.put(EQUAL, numbers[column], yes=name)
    for numbers in DENIED.values():
        if numbers[column] is not None:
            program.put(EQUAL, numbers[column], yes='denied')
    if not namespaces:
        confine_to_caller(program, column)
    program.put(RETURN, ALLOW)
    check_namespaces(program)
    check_sockets(program, network, namespaces)
    for place, answer in (
        ('denied', denial),
        # ENOSYS makes the C library use `clone` instead of `clone3`. The filter can check the flags of `clone`, but not
        # the flags of `clone3`, which are in memory.
        ('clone3', REFUSE | errno.ENOSYS),
        # System calls that are newer than this filter fail with ENOSYS, as on an older kernel. The C library then uses
        # an older call.
        ('unknown', REFUSE | errno.ENOSYS),
        ('no family', REFUSE | errno.EAFNOSUPPORT),
        ('kill', KILL),
        ('allowed', ALLOW),
    ):
        program.here(place)
        program.put(RETURN, answer)
    return program.assemble()


def check_files(program: Program, column: int) -> None:
    """Denies set-uid files, with which another user of the machine would get the rights of the worker's user. Also
    denies two ways to open a file that Landlock does not count as writing."""
    for kind, table in (('flags', WITH_FLAGS), ('mode', WITH_MODE)):
        for place, calls in table.items():
            for number in filter(None, (numbers[column] for numbers in calls.values())):
                program.put(EQUAL, number, yes=(kind, place))
    # The arguments of openat2 are in memory, which the filter cannot read.
    program.put(EQUAL, OPENAT2, yes='unknown', no='other call')
    for place in WITH_FLAGS:
        program.here(('flags', place))
        program.put(LOAD, ARGUMENTS + 8 * place)
        program.put(AND, os.O_ACCMODE | os.O_TRUNC)
        for flags in (os.O_RDONLY | os.O_TRUNC, os.O_ACCMODE, os.O_ACCMODE | os.O_TRUNC):
            program.put(EQUAL, flags, yes='denied')
        program.put(LOAD, ARGUMENTS + 8 * place)
        program.put(ANY_BIT, CREATING, yes=('mode', place + 1), no='allowed')
    for place in (1, 2, 3):
        program.here(('mode', place))
        program.put(LOAD, ARGUMENTS + 8 * place)
        program.put(ANY_BIT, stat.S_ISUID, yes='denied', no='allowed')
    program.here('other call')


def confine_to_caller(program: Program, column: int) -> None:
    """Denies calls that reach other processes of the machine, and calls whose effect outlives the caller."""
    for numbers in SHARED_OBJECTS.values():
        program.put(EQUAL, numbers[column], yes='denied')
    for arguments, calls in CALLER_ONLY.items():
        for numbers in calls.values():
            program.put(EQUAL, numbers[column], yes=arguments)
    program.put(RETURN, ALLOW)
    for arguments in CALLER_ONLY:
        program.here(arguments)
        for place, value in enumerate(arguments):
            # All of these arguments have 32 bits. The kernel ignores the upper half of the register, so the filter
            # ignores it too.
            program.put(LOAD, ARGUMENTS + 8 * place)
            program.put(EQUAL, value, no='denied')
        program.put(RETURN, ALLOW)


def check_namespaces(program: Program) -> None:
    program.here('clone')
    program.put(LOAD, ARGUMENTS)
    program.put(ANY_BIT, NEW_NAMESPACES, yes='denied', no='allowed')


def check_sockets(program: Program, network: bool, namespaces: bool) -> None:
    program.here('socket')
    program.put(LOAD, ARGUMENTS)
    # Without a mount namespace, a path leads to the sockets of the machine, such as Docker's. Landlock does not cover them.
    if namespaces:
        program.put(EQUAL, socket.AF_UNIX, yes='allowed')
    if network:
        program.put(EQUAL, socket.AF_NETLINK, yes='netlink')
        program.put(EQUAL, socket.AF_INET, yes='internet')
        program.put(EQUAL, socket.AF_INET6, yes='internet')
    program.put(RETURN, REFUSE | errno.EAFNOSUPPORT)
    if network:
        # Name resolution reads the machine's addresses through netlink.
        program.here('netlink')
        program.put(LOAD, ARGUMENTS + 16)
        program.put(EQUAL, NETLINK_ROUTE, yes='allowed', no='denied')
        program.here('internet')
        check_type(program, (socket.SOCK_STREAM, socket.SOCK_DGRAM))
    program.here('socketpair')
    if namespaces:
        program.put(RETURN, ALLOW)
    else:
        # Denies pairs of datagram sockets. Each socket of such a pair could also send to any named socket of the
        # machine.
        check_type(program, (socket.SOCK_STREAM, socket.SOCK_SEQPACKET))


def check_type(program: Program, types: tuple[int, ...]) -> None:
    program.put(LOAD, ARGUMENTS + 8)
    program.put(AND, TYPE_MASK)
    for kind in types:
        program.put(EQUAL, kind, yes='allowed')
    program.put(RETURN, REFUSE | errno.EPERM)


def apply(network: bool, namespaces: bool = True) -> None:
    """Applies the filter to this process and its child processes. Requires no_new_privs."""
    install(filter_for(os.uname().machine, network, namespaces))


def get_column() -> int:
    """Returns the position of this machine's architecture in the tables of numbers."""
    return list(ARCHITECTURES).index(os.uname().machine)


def install(program: bytes, flags: int = 0) -> int:
    """Adds a filter. Returns the descriptor of its listener if the flags request one. Raises OSError."""
    steps = ctypes.create_string_buffer(program, len(program))
    header = ctypes.c_char_p(struct.pack('@HP', len(program) // 8, ctypes.addressof(steps)))
    return native.syscall(SECCOMP[get_column()], 'seccomp', SET_MODE_FILTER, flags, header)
