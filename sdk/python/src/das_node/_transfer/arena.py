"""An arena is one file in shared memory with many records: the results of a session, or arguments (ADR 32).

The client owns it. Writers only append, which needs no lock, and the client punches a hole for each record that it frees.
A record fills whole pages, and begins with its label. So only its writer knows a valid reference.

    reference = offset "-" label
    label     = size "-" token
"""

from __future__ import annotations

import math
import mmap
import os
import re
import weakref
from contextlib import suppress

from .shared_memory import create_file, open_file, punch_hole, read_capacity

REFERENCE = re.compile(r'([0-9]{1,18})-(([0-9]{1,10})-[0-9a-f]{32})')
HEADER_BYTES = 64
# The unit of `st_blocks`.
BLOCK_BYTES = 512


class Arena:
    """The owner's end of an arena. `close` must not run at the same time as another method."""

    def __init__(self) -> None:
        self._file, self.name = create_file()
        self._pid = os.getpid()
        self.close = weakref.finalize(self, os.close, self._file)
        # Calls still run while the interpreter exits.
        self.close.atexit = False  # type: ignore[misc]
        _arenas.add(self)
        # This raises on a kernel that cannot punch holes.
        punch_hole(self._file, 0, mmap.PAGESIZE)

    @property
    def is_open(self) -> bool:
        """False after `close`, and in the child of a `fork`."""
        # Other handlers of the `fork` can drop calls, and so run finalizers, before the child has closed this file.
        return self.close.alive and self._pid == os.getpid()

    def read(self, reference: str) -> bytearray:
        """Returns a copy of a record. Raises `LookupError` if it does not exist."""
        return read_record(self._file, reference)

    def free(self, reference: str) -> None:
        """Gives the memory of a record back. Raises `LookupError` if it does not exist. A finalizer may call it."""
        if self.is_open:
            offset, size = _locate(self._file, reference)
            # The label goes first, so that a reader notices the loss.
            os.pwrite(self._file, bytes(HEADER_BYTES), offset)
            punch_hole(self._file, offset, _calculate_length(size))

    def find_end(self) -> int:
        """Returns an offset that no later record precedes."""
        return os.fstat(self._file).st_size

    def free_before(self, end: int) -> None:
        """Frees all records before an offset from `find_end`."""
        if end > 0:
            punch_hole(self._file, 0, end)


def create_arena() -> Arena | None:
    """Returns None if this machine has no suitable shared memory, or this process has no free descriptor."""
    with suppress(OSError):
        return Arena()
    return None


def append_record(arena: str, data: bytes | memoryview) -> str | None:
    """Adds a record to the arena with this name, and returns its reference. None if the arena is full or out of reach."""
    label = f'{len(data)}-{os.urandom(16).hex()}'
    length = _calculate_length(len(data))
    padding = bytes(length - HEADER_BYTES - len(data))
    with suppress(OSError), open_file(arena, os.O_WRONLY | os.O_APPEND) as file:
        has_room = os.fstat(file).st_blocks * BLOCK_BYTES + length <= read_capacity()
        if has_room and os.writev(file, [_to_header(label), data, padding]) == length:
            return f'{os.lseek(file, 0, os.SEEK_CUR) - length}-{label}'
    return None


def read_record(file: int, reference: str) -> bytearray:
    """Returns a copy of a record of an open arena. Raises `LookupError` if it does not exist."""
    offset, size = _locate(file, reference)
    data = bytearray(size)
    if os.preadv(file, [data], offset + HEADER_BYTES) != size:
        raise LookupError('the record in shared memory is incomplete')
    # The owner may have freed the record in the meantime.
    _locate(file, reference)
    return data


def _locate(file: int, reference: str) -> tuple[int, int]:
    """Returns the offset of a record and the size of its data."""
    match = REFERENCE.fullmatch(reference)
    if not match or os.pread(file, HEADER_BYTES, int(match[1])) != _to_header(match[2]):
        raise LookupError('the shared memory has no such record')
    return int(match[1]), int(match[3])


def _calculate_length(size: int) -> int:
    return math.ceil((HEADER_BYTES + size) / mmap.PAGESIZE) * mmap.PAGESIZE


def _to_header(label: str) -> bytes:
    return label.encode().ljust(HEADER_BYTES)


def _close_inherited() -> None:
    """A child must neither free the records of its parent, nor keep them alive."""
    for arena in list(_arenas):
        arena.close()


_arenas: weakref.WeakSet[Arena] = weakref.WeakSet()
if hasattr(os, 'register_at_fork'):
    os.register_at_fork(after_in_child=_close_inherited)
