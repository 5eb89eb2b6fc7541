"""Passes the large arrays of calls through shared memory, if the workers run on this machine as this user.

The memory is an anonymous file (memfd_create(2)), which a worker opens through /proc. It ends with its last user, so
even a killed process leaves nothing behind.
"""

from __future__ import annotations

import mmap
import os
import time
import weakref
from contextlib import suppress
from typing import Any

from .wire import SHARED_MARK

# Beyond these limits, arrays are stored in the cluster. Each one needs two file descriptors.
ARRAYS_MAX = 64
BYTES_MAX = 2 * 1024**3
MFD_CLOEXEC = 1


class NotShared(BaseException):
    """A worker cannot open the memory of its caller."""


class Shared(str):
    """The name of a copy of an array. The copy lives as long as this object."""

    view: memoryview
    # When the array last had the content of the copy (`time.monotonic`).
    read_at: float
    # A temporary array leaves its address to the next one, so the address alone does not identify an array.
    owner: weakref.ref[Any]


class SharedArrays:
    """The copies that calls in flight use. Calls with the same unchanged array use one copy."""

    def __init__(self) -> None:
        self._all: weakref.WeakValueDictionary[str, Shared] = weakref.WeakValueDictionary()
        self._latest: weakref.WeakValueDictionary[tuple[int, int], Shared] = weakref.WeakValueDictionary()

    def share(self, array: Any, view: memoryview, since: float) -> Shared | None:
        """Returns a copy of the memory of an array, as it was at any time after `since`. None if there is no room."""
        now, key, owner = time.monotonic(), (array.__array_interface__['data'][0], len(view)), find_owner(array)
        shared = self._latest.get(key)
        if shared and shared.read_at > since and shared.owner() is owner:
            return shared
        if not (shared and _is_equal(shared.view, view)):
            shared = self._copy(view) if self._has_room(len(view)) else None
        if shared:
            shared.read_at, shared.owner = now, weakref.ref(owner)
            self._latest[key] = self._all[str(shared)] = shared
        return shared

    def _has_room(self, size: int) -> bool:
        sizes = [len(shared.view) for ref in self._all.valuerefs() if (shared := ref())]
        memory = os.sysconf('SC_PHYS_PAGES') * mmap.PAGESIZE
        return len(sizes) < ARRAYS_MAX and sum(sizes) + size <= min(BYTES_MAX, memory // 8)

    def _copy(self, view: memoryview) -> Shared | None:
        token = os.urandom(16).hex()
        with suppress(ImportError, OSError):
            file = _create_file(f'das-{token}')
            shared = Shared(f'{SHARED_MARK}{os.getpid()}.{file}.{token}')
            weakref.finalize(shared, os.close, file).atexit = False  # type: ignore[misc]
            with open(file, 'wb', closefd=False) as writer:
                writer.write(view)
            shared.view = memoryview(mmap.mmap(file, 0, access=mmap.ACCESS_READ))
            return shared
        return None


def find_owner(array: Any) -> Any:
    """Returns the array with which the memory of a view lives. Pickling creates temporary views."""
    while isinstance(getattr(array, 'base', None), type(array)):
        array = array.base
    return array


def _create_file(name: str) -> int:
    # A Python that was built for an old C library lacks `os.memfd_create`, even on a new system.
    import ctypes

    create = getattr(ctypes.CDLL(None), 'memfd_create', None)
    file: int = create(name.encode(), MFD_CLOEXEC) if create else -1
    if file < 0:
        raise OSError('there is no shared memory')
    return file


def _is_equal(one: memoryview, other: memoryview) -> bool:
    # Python compares views element by element.
    whole = len(one) - len(one) % 8
    return one[:whole].cast('Q') == other[:whole].cast('Q') and one[whole:] == other[whole:]


def map_shared(name: str) -> mmap.mmap:
    """Runs in a worker. Maps a copy-on-write view of an array. Raises `NotShared`."""
    process, file, token = name[1:].split('.')
    path = f'/proc/{process}/fd/{file}'
    with suppress(OSError):
        # On another machine, these numbers belong to another process.
        if os.readlink(path) == f'/memfd:das-{token} (deleted)':
            with open(path, 'rb') as opened:
                return mmap.mmap(opened.fileno(), 0, access=mmap.ACCESS_COPY)
    raise NotShared
