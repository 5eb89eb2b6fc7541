"""The filter of a remote worker. It passes some calls to the init, and also all that a sandbox would deny."""

from __future__ import annotations

import os
import socket

from das_sandbox import seccomp
from das_sandbox.seccomp import ABOVE, ANY_BIT, ARGUMENTS, EQUAL, LOAD, NOTIFY, NUMBER, RETURN
from das_sandbox.seccomp_calls import DENIED, IOCTL, JUDGED, SECCOMP, WITH_FLAGS, WITH_MODE

from .connections import CALLS
from .crossings import MOVES
from .protocol import KEEP_SIZE, PUNCH_HOLE

# The numbers on x86_64 and aarch64, and the position of the user. The group follows it.
OWNER_CALLS = {'chown': ((92, -1), 1), 'fchown': ((93, 55), 1), 'lchown': ((94, -1), 1), 'fchownat': ((260, 54), 2)}
ATTRIBUTE_CALLS = {'setxattr': (188, 5), 'lsetxattr': (189, 6), 'fsetxattr': (190, 7)}
# The init can let these calls continue, so a sandbox must permit each of them with all arguments.
WATCHED = {
    **CALLS,
    **ATTRIBUTE_CALLS,
    **{name: numbers for name, (numbers, _) in (*MOVES.items(), *OWNER_CALLS.items())},
    'fallocate': (285, 47),
    'ioctl': IOCTL,
    'seccomp': SECCOMP,
}
UNCHANGED = 0xFFFFFFFF
# An ACL that names a user or a group has at least this size.
NAMING_ACL_BYTES = 44
FS_IOC_FIEMAP = 0xC020660B
# Marks the message with the listener, which nobody could check yet. No program combines these flags.
HANDOVER_FLAGS = socket.MSG_DONTROUTE | socket.MSG_PEEK | socket.MSG_CTRUNC


def name_calls() -> dict[int | None, str]:
    """Returns the names of all calls that can reach the init, by their numbers."""
    column, tables = seccomp.get_column(), (WATCHED, DENIED, JUDGED, *WITH_FLAGS.values(), *WITH_MODE.values())
    return {numbers[column]: name for table in tables for name, numbers in table.items()}


def create_filter(owner: tuple[int, int], shares_software: bool) -> bytes:
    machine, column, program = os.uname().machine, seccomp.get_column(), seccomp.Program()
    program.put(LOAD, seccomp.ARCHITECTURE)
    program.put(EQUAL, seccomp.ARCHITECTURES[machine], no='sandbox')
    program.put(LOAD, NUMBER)
    for name, numbers in WATCHED.items():
        if numbers[column] >= 0 and (shares_software or name not in MOVES):
            program.put(EQUAL, numbers[column], no=('after', name))
            add_condition(program, name, owner)
            program.put(RETURN, NOTIFY)
            program.here(('after', name))
    program.here('sandbox')
    return program.assemble() + create_sandbox_filter()


def create_sandbox_filter() -> bytes:
    """Returns the part that is the same for all workers. Only the first call computes it."""
    return seccomp.filter_for(os.uname().machine, network=True, namespaces=True, denial=NOTIFY)


def add_condition(program: seccomp.Program, name: str, owner: tuple[int, int]) -> None:
    """Adds jumps for the arguments that need no check."""

    def compare(position: int, code: int, value: int, **targets: str) -> None:
        program.put(LOAD, ARGUMENTS + 8 * position)
        program.put(code, value, **targets)

    if name == 'sendto':
        # `send` is a `sendto` whose address has the length 0.
        compare(5, EQUAL, 0, yes='sandbox')
    elif name == 'sendmsg':
        compare(2, EQUAL, HANDOVER_FLAGS, yes='sandbox')
    elif name == 'seccomp':
        # While the init exits, the kernel would accept a new listener, which could permit each denied call.
        compare(1, ANY_BIT, seccomp.NEW_LISTENER, no='sandbox')
    # The kernel rejects the next two for each file system in user space.
    elif name == 'fallocate':
        compare(1, ANY_BIT, 0xFFFFFFFF ^ (KEEP_SIZE | PUNCH_HOLE), no='sandbox')
    elif name == 'ioctl':
        compare(1, EQUAL, FS_IOC_FIEMAP, no='sandbox')
    # It also rejects the users and groups that the namespace does not know.
    elif name in ATTRIBUTE_CALLS:
        compare(3, ABOVE, NAMING_ACL_BYTES, no='sandbox')
    elif name in OWNER_CALLS:
        compare(OWNER_CALLS[name][1], EQUAL, UNCHANGED, yes=name + ' group')
        program.put(EQUAL, owner[0], no=name)
        program.here(name + ' group')
        compare(OWNER_CALLS[name][1] + 1, EQUAL, UNCHANGED, yes='sandbox')
        program.put(EQUAL, owner[1], yes='sandbox')
        program.here(name)
