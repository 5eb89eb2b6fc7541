"""Passes the large arrays of calls through shared memory, if the workers run on this machine as this user.

A large array has a file for itself, which workers map. All others are records of one arena, which workers copy.

    name = "#" name of a file [":" reference to a record]
"""

from __future__ import annotations

import mmap
import os
import time
import weakref
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from .arena import Arena, append_record, create_arena, read_record
from .shared_memory import create_file, open_file, read_capacity
from .wire import SHARED_MARK

# An array with its own file needs two file descriptors. They are kept for the arrays whose copy would take long.
MAPPED_ARRAYS_MAX = 64
MAPPED_BYTES_MIN = 512 * 1024
# Each call copies a record. So a larger array without its own file becomes an object, which all workers map.
COPIED_BYTES_MAX = 8 * 1024 * 1024


class NotShared(BaseException):
    """A worker cannot open the memory of its caller."""


class Shared(str):
    """The name of a copy of an array. The copy lives as long as this object."""

    read: Callable[[], memoryview]
    # Set when the cluster has stored the copy. All calls with this array then keep the same bytes.
    digest: str | None = None
    # When the array last had the content of the copy (`time.monotonic`).
    read_at: float
    # A temporary array leaves its address to the next one, so the address alone does not identify an array.
    owner: weakref.ref[Any]


class SharedArrays:
    """The copies that calls in flight use. Calls with the same unchanged array use one copy."""

    def __init__(self) -> None:
        self._arena: Arena | None = None
        self._mapped: weakref.WeakValueDictionary[str, Shared] = weakref.WeakValueDictionary()
        self._latest: weakref.WeakValueDictionary[tuple[int, ...], Shared] = weakref.WeakValueDictionary()

    def share(self, array: Any, view: memoryview, since: float) -> Shared | None:
        """Returns a copy of the memory of an array, as it was at any time after `since`. None if there is no room."""
        now = time.monotonic()
        owner = find_owner(array)
        # The child of a `fork` cannot keep the copies of its parent alive.
        key = (os.getpid(), array.__array_interface__['data'][0], len(view))
        shared = self._latest.get(key)
        if shared and shared.read_at > since and shared.owner() is owner:
            return shared
        if not (shared and _is_equal(shared.read(), view)):
            shared = self._copy(view)
        if shared:
            shared.read_at, shared.owner = now, weakref.ref(owner)
            self._latest[key] = shared
        return shared

    def _copy(self, view: memoryview) -> Shared | None:
        if len(view) < MAPPED_BYTES_MIN:
            return self.copy_to_arena(view)
        sizes = [len(shared.read()) for ref in self._mapped.valuerefs() if (shared := ref())]
        if sum(sizes) + len(view) > read_capacity():
            return None
        if len(sizes) < MAPPED_ARRAYS_MAX:
            return self._copy_to_file(view)
        return self.copy_to_arena(view) if len(view) <= COPIED_BYTES_MAX else None

    def _copy_to_file(self, view: memoryview) -> Shared | None:
        with suppress(OSError):
            file, name = create_file()
            shared = Shared(SHARED_MARK + name)
            weakref.finalize(shared, os.close, file).atexit = False  # type: ignore[misc]
            with open(file, 'wb', closefd=False) as writer:
                writer.write(view)
            mapped = mmap.mmap(file, 0, access=mmap.ACCESS_READ)
            shared.read = lambda: memoryview(mapped)
            self._mapped[name] = shared
            return shared
        return None

    def copy_to_arena(self, view: memoryview) -> Shared | None:
        """Returns a new copy of any bytes. None if there is no room."""
        if not (self._arena and self._arena.is_open):
            self._arena = create_arena()
        arena = self._arena
        if arena is None or (reference := append_record(arena.name, view)) is None:
            return None
        shared = Shared(f'{SHARED_MARK}{arena.name}:{reference}')
        weakref.finalize(shared, arena.free, reference).atexit = False  # type: ignore[misc]
        shared.read = lambda: memoryview(arena.read(reference))
        return shared


def find_owner(array: Any) -> Any:
    """Returns the array with which the memory of a view lives. Pickling creates temporary views."""
    while isinstance(getattr(array, 'base', None), type(array)):
        array = array.base
    return array


def _is_equal(one: memoryview, other: memoryview) -> bool:
    # Python compares views element by element.
    whole = len(one) - len(one) % 8
    return one[:whole].cast('Q') == other[:whole].cast('Q') and one[whole:] == other[whole:]


def load_shared(name: str) -> mmap.mmap | bytearray:
    """Runs in a worker. Returns the bytes of an array, which the call may change. Raises `NotShared`."""
    file_name, _, reference = name[1:].partition(':')
    with suppress(LookupError, OSError), open_file(file_name, os.O_RDONLY) as file:
        # A call can keep its argument, but a mapped record would turn into zeros when the client frees it.
        return read_record(file, reference) if reference else mmap.mmap(file, 0, access=mmap.ACCESS_COPY)
    raise NotShared
