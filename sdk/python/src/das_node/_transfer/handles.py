"""Pickles the objects that stand for something on the caller's machine: mapped files, and the proxies of a manager."""

from __future__ import annotations

import mmap
import os
import sys
from contextlib import suppress
from multiprocessing import current_process
from typing import Any

from .wire import PROTOCOL

# This variable is only in the workspace manifest of a job. So neither the cluster nor a remote worker gets the key of `multiprocessing`.
KEY_VARIABLE = 'DAS_MULTIPROCESSING_KEY'
# The position of a byte that no file has.
BEYOND_END = 2**62
# Only a child process can use the objects of these classes. A manager has an equivalent of each.
MANAGED_CLASSES = {
    'multiprocessing.connection.Connection': 'Queue()',
    'multiprocessing.queues.JoinableQueue': 'JoinableQueue()',
    'multiprocessing.queues.Queue': 'Queue()',
    'multiprocessing.queues.SimpleQueue': 'Queue()',
    'multiprocessing.sharedctypes.Synchronized': 'Value(…), with a Lock() of that manager',
    'multiprocessing.sharedctypes.SynchronizedArray': 'Array(…), with a Lock() of that manager',
    'multiprocessing.sharedctypes.SynchronizedString': 'Value(…), with a Lock() of that manager',
    'multiprocessing.synchronize.Barrier': 'Barrier(…)',
    'multiprocessing.synchronize.BoundedSemaphore': 'BoundedSemaphore(…)',
    'multiprocessing.synchronize.Condition': 'Condition()',
    'multiprocessing.synchronize.Event': 'Event()',
    'multiprocessing.synchronize.Lock': 'Lock()',
    'multiprocessing.synchronize.RLock': 'RLock()',
    'multiprocessing.synchronize.Semaphore': 'Semaphore(…)',
}
TQDM_LOCK = 'tqdm.std.TqdmDefaultWriteLock'


def describe_key() -> dict[str, str]:
    """Returns the variable with which local workers can connect to the managers of this process."""
    return {KEY_VARIABLE: current_process().authkey.hex()}


def take_key() -> None:
    """Runs in a worker. Adopts the key and removes its variable, because the caller does not have it."""
    if key := os.environ.pop(KEY_VARIABLE, ''):
        current_process().authkey = bytes.fromhex(key)


def reduce_handle(value: Any, is_workspace_job: bool) -> tuple[Any, ...] | None:
    """Returns None for a value that travels as a copy. Raises `TypeError` for a handle that no worker could use."""
    numpy, managers = map(sys.modules.get, ('numpy', 'multiprocessing.managers'))
    if numpy and type(value) in (numpy.ndarray, numpy.memmap):
        return _reduce_mapped(numpy, value, is_workspace_job)
    if managers and isinstance(value, managers.BaseProxy) and not is_workspace_job:
        raise TypeError('a sandbox cannot reach the manager of a proxy; use sandbox=False')
    _refuse_inherited(type(value), is_workspace_job)
    return None


def _refuse_inherited(kind: type, is_workspace_job: bool) -> None:
    """pickle would fail without advice. For the end of a pipe, it would copy the number of the file descriptor."""
    for base in kind.__mro__[:-1]:
        name = f'{base.__module__}.{base.__name__}'
        if name == TQDM_LOCK:
            raise TypeError('the bars of calls need no lock; omit tqdm.get_lock() and tqdm.set_lock')
        if name in MANAGED_CLASSES:
            remedy = f'multiprocessing.Manager().{MANAGED_CLASSES[name]}'
            mode = '' if is_workspace_job else 'sandbox=False and '
            raise TypeError(f'a worker cannot use your {base.__name__} of multiprocessing; use {mode}{remedy}')


def _reduce_mapped(numpy: Any, array: Any, is_workspace_job: bool) -> tuple[Any, ...] | None:
    whole = array
    while isinstance(whole.base, numpy.ndarray):
        whole = whole.base
    # With the mode `c`, the changes of this process are not in the file.
    if (
        not (isinstance(whole, numpy.memmap) and isinstance(whole.base, mmap.mmap))
        or whole.mode == 'c'
        or not array.size
    ):
        return None
    path, is_writable = _find_file(whole) if is_workspace_job else None, array.flags.writeable
    if path is None:
        # The writes to a copy would be lost.
        copy = numpy.ascontiguousarray(array).view(numpy.ndarray)
        copy.flags.writeable = False
        return copy.__reduce_ex__(PROTOCOL)  # type: ignore[no-any-return]
    layout = (array.shape, array.dtype, array.ctypes.data - whole.ctypes.data, array.strides)
    return _map_file, (path, 'r+' if is_writable else 'r', whole.offset, whole.nbytes, type(array), layout)


def _find_file(whole: Any) -> str | None:
    """Returns the current path of a mapped file. The program may have renamed, replaced or deleted it."""
    start = whole.ctypes.data - whole.offset % mmap.ALLOCATIONGRANULARITY
    end = start + len(whole.base) + -len(whole.base) % mmap.PAGESIZE
    path = whole.filename
    with suppress(OSError):
        path = os.readlink(f'/proc/self/map_files/{start:x}-{end:x}')
    return os.fspath(path) if path and os.path.isfile(path) else None


def _map_file(path: str, mode: str, offset: int, size: int, kind: Any, layout: tuple[Any, ...]) -> object:
    import fcntl

    numpy, (shape, dtype, start, strides) = sys.modules['numpy'], layout
    with open(path, f'{mode}b') as file:
        if mode == 'r+':
            # A remote worker cannot share memory with the caller. This lock returns the part to the caller's machine.
            with suppress(OSError):
                fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, BEYOND_END)
        whole = numpy.memmap(file, numpy.uint8, mode, offset, (size,))
    array = numpy.ndarray.__new__(kind, shape, dtype, whole, start, strides)
    if kind is numpy.memmap:
        vars(array).update(vars(whole))
    return array
