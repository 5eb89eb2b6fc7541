"""Landlock: restricts files, TCP and signals for a process and its child processes. Source: linux/landlock.h."""

from __future__ import annotations

import ctypes
import os
import struct

from . import native

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

CREATE, ADD_RULE, RESTRICT = 444, 445, 446
VERSION, PATH_BENEATH = 1, 1
EXECUTE, WRITE_FILE, READ_FILE, READ_DIR = 1, 2, 4, 8
REFER, TRUNCATE, IOCTL_DEVICE = 1 << 13, 1 << 14, 1 << 15
FILES_ONLY = EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE | IOCTL_DEVICE
READABLE = EXECUTE | READ_FILE | READ_DIR
# For each version of Landlock, a bit mask of all file rights that this version knows. Later versions add higher bits.
FILE_RIGHTS = {1: 0x1FFF, 2: 0x3FFF, 3: 0x7FFF, 4: 0x7FFF, 5: 0xFFFF}
TCP = 0b11
ABSTRACT_SOCKETS, ABSTRACT_SOCKETS_AND_SIGNALS = 0b01, 0b11


def version() -> int:
    """Returns the version of Landlock, or 0 if the kernel does not support it."""
    try:
        return native.syscall(CREATE, 'landlock', None, 0, VERSION)
    except OSError:
        return 0


def has_scopes() -> bool:
    """Scopes came with Linux 6.12."""
    return version() >= 6


def restrict_to_root() -> None:
    """Lets only the files below the root folder be executed, and hides the abstract Unix sockets of other processes, as
    far as the kernel can. Requires no_new_privs."""
    # A set of rules that does not grant REFER forbids each rename into another folder. Version 1 lacks this right.
    if version() >= 2:
        attributes = struct.pack('=QQQ', EXECUTE | REFER, 0, ABSTRACT_SOCKETS)[: 24 if has_scopes() else 8]
        rules = native.syscall(CREATE, 'landlock', ctypes.c_char_p(attributes), len(attributes), 0)
        allow(rules, '/', EXECUTE | REFER)
        native.syscall(RESTRICT, 'landlock', rules, 0)
        os.close(rules)


def restrict_writes(known: int, writable: Iterable[str], devices: Iterable[str]) -> None:
    """Lets this thread and its later children change only what lies at or below the `writable` paths. At or below the
    `devices`, they can write to existing files, but neither create nor delete one. `known`: the version of Landlock to
    use. Raises OSError if the kernel lacks it. Requires no_new_privs."""
    rights = FILE_RIGHTS[min(known, 5)] & ~(READABLE | IOCTL_DEVICE)
    attributes = struct.pack('=Q', rights)
    rules = native.syscall(CREATE, 'landlock', ctypes.c_char_p(attributes), len(attributes), 0)
    for path in writable:
        allow(rules, path, rights)
    for path in devices:
        allow(rules, path, rights & FILES_ONLY)
    native.syscall(RESTRICT, 'landlock', rules, 0)
    os.close(rules)


def restrict(
    readable: Iterable[str], writable: Iterable[str], network: bool, exact: Iterable[tuple[str, bool]] = ()
) -> None:
    """Restricts this process to the given paths and, without `network`, denies TCP. Raises OSError if the kernel does
    not support Landlock. Requires no_new_privs. `exact`: paths that must not contain a link, and whether each is
    writable."""
    known = version()
    if known < 1:
        raise OSError(38, 'the kernel does not support Landlock, or it is not enabled (lsm=)')
    rights = FILE_RIGHTS[min(known, 5)]
    sizes = 8 if known < 4 else 16 if known < 6 else 24
    attributes = struct.pack('=QQQ', rights, 0 if network else TCP, ABSTRACT_SOCKETS_AND_SIGNALS)[:sizes]
    rules = native.syscall(CREATE, 'landlock', ctypes.c_char_p(attributes), sizes, 0)
    for path in readable:
        allow(rules, path, READABLE)
    for path in writable:
        allow(rules, path, rights)
    for path, is_writable in exact:
        allow(rules, path, rights if is_writable else READABLE, is_exact=True)
    native.syscall(RESTRICT, 'landlock', rules, 0)
    os.close(rules)


def allow(rules: int, path: str, rights: int, is_exact: bool = False) -> None:
    try:
        handle = os.open(path, os.O_PATH | os.O_CLOEXEC)
    except (FileNotFoundError, PermissionError):
        # The worker's user cannot access this path anyway.
        return
    # A script can replace a part of the path at any time, so only the open file can be checked.
    if is_exact and os.readlink('/proc/self/fd/%d' % handle) != path:
        raise OSError('%s was replaced by a link' % path)
    if not os.path.isdir(handle):
        rights &= FILES_ONLY
    rule = struct.pack('=Qi', rights, handle)
    native.syscall(ADD_RULE, 'landlock', rules, PATH_BENEATH, ctypes.c_char_p(rule), 0)
    os.close(handle)
