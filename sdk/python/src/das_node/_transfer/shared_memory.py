"""Anonymous files (memfd_create(2)) of a client, which its workers on the same machine open through /proc.

Such a file ends with its last user, so even a killed process leaves nothing behind. It needs no room in /dev/shm.

    name = process "." descriptor "." token
"""

from __future__ import annotations

import mmap
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from typing import Any

BYTES_MAX = 2 * 1024**3
# The rest of the memory is for the calls themselves.
MEMORY_SHARE = 1 / 8
MFD_CLOEXEC = 1
FALLOC_FL_KEEP_SIZE = 1
FALLOC_FL_PUNCH_HOLE = 2
CGROUP_ROOT = '/sys/fs/cgroup'
# The folder and the file of a memory limit, by the controller: for cgroups v2 and v1.
LIMIT_FILES = {'': ('', 'memory.max'), 'memory': ('/memory', 'memory.limit_in_bytes')}


def create_file() -> tuple[int, str]:
    """Returns the descriptor and the name of a new file. Raises `OSError`."""
    token = os.urandom(16).hex()
    file: int = _load_library().memfd_create(f'das-{token}'.encode(), MFD_CLOEXEC)
    if file < 0:
        raise OSError('there is no shared memory')
    return file, f'{os.getpid()}.{file}.{token}'


def punch_hole(file: int, offset: int, length: int) -> None:
    """Gives the memory of a range of bytes back. Raises `OSError`."""
    if _load_library().fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, length) < 0:
        raise OSError('the shared memory cannot be freed')


@cache
def _load_library() -> Any:
    # `os` cannot punch holes. It also lacks `memfd_create` if Python was built for an old C library.
    try:
        import ctypes

        library = ctypes.CDLL(None)
        library.memfd_create.argtypes = [ctypes.c_char_p, ctypes.c_uint]
        library.fallocate.argtypes = [ctypes.c_int, ctypes.c_int, ctypes.c_int64, ctypes.c_int64]
    except (AttributeError, ImportError) as error:
        raise OSError('there is no shared memory') from error
    return library


@contextmanager
def open_file(name: str, flags: int) -> Iterator[int]:
    """Yields a descriptor. Raises `OSError` if the file is closed, or belongs to another machine or user."""
    process, number, token = name.split('.')
    # The numbers can come to mean another file at any time. This handle pins the file without opening it.
    handle = os.open(f'/proc/{process}/fd/{number}', os.O_PATH)
    try:
        path = f'/proc/self/fd/{handle}'
        if os.readlink(path) != f'/memfd:das-{token} (deleted)' or os.fstat(handle).st_uid != os.geteuid():
            raise FileNotFoundError('the descriptor belongs to another file')
        file = os.open(path, flags)
    finally:
        os.close(handle)
    try:
        yield file
    finally:
        os.close(file)


@cache
def read_capacity() -> int:
    """Returns how much shared memory this process may fill (bytes). The pages count towards the cgroup of their writer."""
    limits = [os.sysconf('SC_PHYS_PAGES') * mmap.PAGESIZE]
    for path in _list_limit_files():
        # A cgroup without a limit lacks the file, or has the text `max`.
        with suppress(OSError, ValueError), open(path, 'rb') as file:
            limits.append(int(file.read()))
    return min(BYTES_MAX, int(min(limits) * MEMORY_SHARE))


def _list_limit_files() -> Iterator[str]:
    """Yields the files for the cgroup of this process, and for those above it."""
    with suppress(FileNotFoundError), open('/proc/self/cgroup', 'rb') as lines:
        for line in lines:
            _, controller, group = os.fsdecode(line).rstrip('/\n').split(':', 2)
            if controller in LIMIT_FILES:
                folder, name = LIMIT_FILES[controller]
                steps = group.split('/')
                yield from (f'{CGROUP_ROOT}{folder}{"/".join(steps[: end + 1])}/{name}' for end in range(len(steps)))
