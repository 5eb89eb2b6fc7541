"""The parts of a request share their flushes, but not their errors (ADR 28)."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
from collections.abc import Generator, Iterable

from .paths import LIBC, UNSUPPORTED, Json, closing, flush_folder

OPEN_FILES_MAX = 128
WHOLE_FILE, SYNC_FILE_RANGE_WRITE = (ctypes.c_int64(0), ctypes.c_int64(0)), 2


def name_error(fault: Exception) -> str:
    """Errors other than OSError mean that the system cannot represent a text or a number of the log."""
    return errno.errorcode.get(fault.errno or 0, 'EIO') if isinstance(fault, OSError) else 'EINVAL'


class Group:
    """A part is an index. Its outcome is empty, or describes its first failure."""

    def __init__(self, size: int) -> None:
        self.outcomes: list[Json] = [{} for _ in range(size)]
        self._files: list[tuple[int, int, str | None]] = []
        self._folders: dict[str, set[int]] = {}

    @contextlib.contextmanager
    def blame(self, parts: Iterable[int], path: str | None = None) -> Generator[None]:
        """Makes an error the outcome of these parts."""
        try:
            yield
        except (OSError, ValueError, OverflowError) as fault:
            for part in parts:
                self.outcomes[part] = self.outcomes[part] or {'code': name_error(fault), 'path': path}

    def add_file(self, part: int, handle: int, path: str | None = None) -> None:
        self._files.append((part, os.dup(handle), path))
        if len(self._files) == OPEN_FILES_MAX:
            self._flush_files()

    def add_folder(self, part: int, folder: str) -> None:
        self._folders.setdefault(folder, set()).add(part)

    def flush(self) -> list[Json]:
        """Writes all files and folders to the disk, and returns the outcomes."""
        self._flush_files()
        for folder, parts in self._folders.items():
            with self.blame(parts):
                flush_folder(folder)
        return self.outcomes

    def _flush_files(self) -> None:
        files, self._files = self._files, []
        # Writes that start together share one commit of the journal of the file system. `fsync` reports their errors.
        for _, handle, _ in files[1:]:
            LIBC.sync_file_range(handle, *WHOLE_FILE, SYNC_FILE_RANGE_WRITE)
        for part, handle, path in files:
            with self.blame([part], path), closing(handle):
                os.fsync(handle)


def flush_own_names(files: Iterable[str]) -> None:
    """Flushes the folders of files of the service. Links may lead there, and a network file system may lack the call."""
    for folder in {os.path.dirname(file) for file in files}:
        with closing(os.open(folder, os.O_RDONLY)) as handle:
            try:
                os.fsync(handle)
            except OSError as fault:
                if fault.errno not in (*UNSUPPORTED, errno.EINVAL, errno.EBADF, errno.EACCES):
                    raise
