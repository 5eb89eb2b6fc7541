"""Holds the lock that SQLite and DuckDB respect, while a replay rewrites the file of a database (ADR 28).

Without it, a local program could open the database after the check. It would read pages of two states, or commit rows
that the replay then overwrites. With the lock, that program waits as it would for any other writer."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import struct
from collections.abc import Generator

from .paths import open_entry

# A database consists of pages, whose size is a multiple of this.
PAGE_BYTES_MIN = 512
# `struct flock` of 64-bit Linux. A length of 0 reaches beyond the end, where SQLite has its bytes for locks.
WHOLE_FILE = struct.pack('hhqqi4x', fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)

# The descriptor that holds the lock of each path.
locked: dict[str, int] = {}


def try_lock(path: str) -> bool:
    """Locks a file that can be a database. Returns False if another process has a lock on it. Raises OSError."""
    with open_once(path, os.O_WRONLY) as handle:
        if path in locked or os.fstat(handle).st_size % PAGE_BYTES_MIN != 0:
            return True
        try:
            # An ordinary lock would end as soon as the replay closes any descriptor of the file.
            fcntl.fcntl(handle, fcntl.F_OFD_SETLK, WHOLE_FILE)
        except OSError as fault:
            # On a file system without locks, local programs have none either.
            return fault.errno not in (errno.EAGAIN, errno.EACCES)
        locked[path] = os.dup(handle)
    return True


def open_once(path: str, mode: int) -> contextlib.AbstractContextManager[int]:
    """Uses the descriptor of a lock, because a second one would look like another process that has the file open."""
    return contextlib.nullcontext(locked[path]) if path in locked else open_entry(path, mode)


@contextlib.contextmanager
def unlock_afterwards() -> Generator[None]:
    try:
        yield
    finally:
        while locked:
            os.close(locked.popitem()[1])
