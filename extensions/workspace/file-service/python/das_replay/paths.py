"""Reaches paths without following a link. So a path means the place for which the rules have decided."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import stat
import struct
from collections.abc import Generator
from typing import Any

Json = dict[str, Any]

SAFE = os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY
AT_FDCWD, RENAME_NOREPLACE = -100, 1
OPENAT2, RESOLVE_NO_SYMLINKS = ctypes.c_long(437), 4
OPEN_HOW = struct.pack('3Q', os.O_PATH | os.O_DIRECTORY, 0, RESOLVE_NO_SYMLINKS)
# File systems such as FAT answer with these errors if they lack a feature.
UNSUPPORTED = (errno.EPERM, errno.ENOTSUP, errno.ENOSYS)
LIBC = ctypes.CDLL(None, use_errno=True)


class Changed(OSError):
    """An entry is not what the service has checked."""

    def __init__(self) -> None:
        super().__init__(errno.ESTALE, 'it has changed')


@contextlib.contextmanager
def closing(handle: int) -> Generator[int]:
    try:
        yield handle
    finally:
        os.close(handle)


def open_folder(path: str) -> int:
    """Follows no link. Kernels before 5.6 and some containers lack `openat2`, so only the walk reports errors."""
    handle = LIBC.syscall(OPENAT2, ctypes.c_long(AT_FDCWD), os.fsencode(path), OPEN_HOW, ctypes.c_size_t(len(OPEN_HOW)))
    if handle >= 0:
        return handle
    handle = os.open('/', os.O_PATH)
    for name in filter(None, path.split('/')):
        with closing(handle) as outer:
            handle = os.open(name, os.O_PATH | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=outer)
    return handle


@contextlib.contextmanager
def locate(path: str) -> Generator[str]:
    """Yields an address of the path. The caller must not follow a link in its last name."""
    folder, _, name = path.rpartition('/')
    handle = open_folder(folder or '/')
    try:
        yield '/proc/self/fd/%d/%s' % (handle, name or '.')
    finally:
        os.close(handle)


@contextlib.contextmanager
def open_entry(path: str, flags: int, mode: int = 0o600) -> Generator[int]:
    """Opens a regular file, or with O_PATH and O_DIRECTORY also something else."""
    with locate(path) as address, closing(os.open(address, flags | SAFE, mode)) as handle:
        if not flags & (os.O_PATH | os.O_DIRECTORY) and not stat.S_ISREG(os.fstat(handle).st_mode):
            raise Changed
        yield handle


def find(path: str) -> os.stat_result | None:
    try:
        with locate(path) as address:
            return os.lstat(address)
    except (FileNotFoundError, NotADirectoryError):
        return None


def is_inode(found: os.stat_result | None, identity: Json | None) -> bool:
    """A folder that the replay creates has no known identity."""
    if found is None:
        return False
    return stat.S_ISDIR(found.st_mode) if identity is None else found.st_ino == int(identity['inode'])


def is_unchanged(found: os.stat_result | None, identity: Json | None) -> bool:
    if found is None or not is_inode(found, identity):
        return False
    if identity is None or stat.S_ISDIR(found.st_mode):
        return True
    return (found.st_size, found.st_mtime_ns) == (int(identity['bytes']), int(identity['modifiedNs']))


def rename(source: str, target: str, may_replace: bool) -> None:
    with locate(source) as old, locate(target) as new:
        if not may_replace and hasattr(LIBC, 'renameat2'):
            if LIBC.renameat2(AT_FDCWD, os.fsencode(old), AT_FDCWD, os.fsencode(new), RENAME_NOREPLACE) == 0:
                return
            # NFS lacks the flag. The caller has just found the name free.
            if ctypes.get_errno() not in (errno.EINVAL, errno.ENOSYS):
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        os.rename(old, new)


def apply_settings(handle: int, settings: Json) -> None:
    """Sets the mode and the times of an open entry. The address of an open link leads to the link itself."""
    address, found = '/proc/self/fd/%d' % handle, os.fstat(handle)
    if 'mode' in settings and not stat.S_ISLNK(found.st_mode):
        with suppress_unsupported():
            os.chmod(address, settings['mode'])
    if settings.keys() - {'mode'}:
        times = (settings.get('accessedNs', found.st_atime_ns), settings.get('modifiedNs', found.st_mtime_ns))
        # Only the owner may set a time. The service has checked this if an item has set one.
        with suppress_unsupported():
            os.utime(address, ns=(int(times[0]), int(times[1])))


@contextlib.contextmanager
def suppress_unsupported() -> Generator[None]:
    try:
        yield
    except OSError as fault:
        if fault.errno not in UNSUPPORTED:
            raise


def flush_folder(path: str) -> None:
    """Writes the names in a folder to the disk. It can be gone or unreadable."""
    skipped = contextlib.suppress(FileNotFoundError, NotADirectoryError, PermissionError)
    with skipped, open_entry(path, os.O_RDONLY | os.O_DIRECTORY) as handle:
        os.fsync(handle)
