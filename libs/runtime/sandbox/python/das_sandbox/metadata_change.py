"""Performs one call of `metadata_calls` for a confined process. That process can change its memory and its links at any
time. So each argument is read once, and both the check and the change use the same open file."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import resource

from . import native

AT_FDCWD, AT_SYMLINK_NOFOLLOW, AT_EMPTY_PATH = -100, 0x100, 0x1000
# The limits of the kernel: PATH_MAX and XATTR_SIZE_MAX.
TEXT_BYTES_MAX, ATTRIBUTE_BYTES_MAX = 4096, 65536
TIMES_BYTES = {'utime': 16, 'utimes': 32, 'utimensat': 32}
OWN_PROCESS = b'/proc/self/'


class Change(contextlib.ExitStack):
    """The request of one thread. The end of the context closes the files that were opened for it."""

    def __init__(self, thread: int, kind: str, arguments: dict[str, int]) -> None:
        super().__init__()
        self._thread, self._kind, self._arguments = thread, kind, arguments
        self._process = b'/proc/%d/' % thread

    def perform(self, writable: list[str]) -> None:
        """Raises the OSError of the call, or EPERM if the file is not inside one of the `writable` paths."""
        target = '/proc/self/fd/%d' % self._open_target()
        if not is_inside(target, writable):
            raise OSError(errno.EPERM, 'the worker may not write this file')
        if self._kind == 'chmod':
            os.chmod(target, self._get_int('mode'))
        elif self._kind == 'chown':
            os.chown(target, self._arguments['user'] & 0xFFFFFFFF, self._arguments['group'] & 0xFFFFFFFF)
        elif self._kind == 'setxattr':
            value = self._read_bytes('value', min(self._arguments['size'], ATTRIBUTE_BYTES_MAX + 1))
            os.setxattr(target, self._read_text('name'), value, self._get_int('how'))
        elif self._kind == 'removexattr':
            os.removexattr(target, self._read_text('name'))
        elif self._kind == 'truncate':
            self._truncate(target)
        else:
            self._set_times(target.encode())

    def _open_target(self) -> int:
        name = 'link' if 'link' in self._arguments else 'path'
        handle, flags = self._get_int('handle', AT_FDCWD), self._get_int('flags')
        start = self._process + (b'cwd' if handle == AT_FDCWD else b'fd/%d' % handle)
        if handle != AT_FDCWD and not self._arguments.get(name):
            return self._open(start, os.O_PATH)
        path = self._read_text(name)
        if not path and flags & AT_EMPTY_PATH:
            return self._open(start, os.O_PATH)
        # The C library names open files in this way.
        if path.startswith(OWN_PROCESS):
            path = self._process + path[len(OWN_PROCESS) :]
        folder = None if path.startswith(b'/') else self._open(start, os.O_PATH)
        is_link = name == 'link' or flags & AT_SYMLINK_NOFOLLOW
        return self._open(path, os.O_PATH | (os.O_NOFOLLOW if is_link else 0), folder)

    def _truncate(self, target: str) -> None:
        limit, _ = resource.prlimit(self._thread, resource.RLIMIT_FSIZE)
        if limit != resource.RLIM_INFINITY and self._arguments['size'] > limit:
            raise OSError(errno.EFBIG, 'the size exceeds the limit of the worker')
        os.truncate(target, self._arguments['size'])

    def _set_times(self, target: bytes) -> None:
        times = self._read_bytes('times', TIMES_BYTES[self._kind]) if self._arguments['times'] else None
        arguments = (AT_FDCWD, target, times, 0) if self._kind == 'utimensat' else (target, times)
        native.checked(getattr(native.libc, self._kind)(*arguments), self._kind)

    def _get_int(self, name: str, default: int = 0) -> int:
        return ctypes.c_int(self._arguments.get(name, default)).value

    def _read_text(self, name: str) -> bytes:
        text, end, _ = self._read_memory(name, TEXT_BYTES_MAX).partition(b'\0')
        if not end:
            raise OSError(errno.ENAMETOOLONG, name)
        return text

    def _read_bytes(self, name: str, size: int) -> bytes:
        data = self._read_memory(name, size)
        if len(data) < size:
            raise OSError(errno.EFAULT, name)
        return data

    def _read_memory(self, name: str, size: int) -> bytes:
        return os.pread(self._open(self._process + b'mem', os.O_RDONLY), size, self._arguments[name])

    def _open(self, path: bytes, flags: int, folder: int | None = None) -> int:
        handle = os.open(path, flags, dir_fd=folder)
        self.callback(os.close, handle)
        return handle


def is_inside(target: str, folders: list[str]) -> bool:
    """`target`: the link of an open file in /proc. `folders`: paths without links."""
    path = os.readlink(target)
    if not any((path + '/').startswith(os.path.join(folder, '')) for folder in folders):
        return False
    # A file in another mount namespace can have the same path.
    opened = os.stat(target)
    return opened.st_nlink == 0 or os.path.samestat(opened, os.lstat(path))
