"""The bytes of files. Written bytes are in a sparse file on the node. A block of the old file is copied there only
when it is needed."""

from __future__ import annotations

import contextlib
import errno
import itertools
import os
from functools import partial

from .source import ask_together

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from das_sandbox.json_types import JsonObject

    from .source import Source

# The free space is measured after this number of written bytes.
MEASURE_EVERY_BYTES = 8 * 1024 * 1024
# On a small disk, the node keeps at most this share for itself.
RESERVE_SHARE_MAX = 0.1
# Number of blocks that are requested together when a file is completed.
BLOCKS_AHEAD = 16


class Disk:
    """The folder of the written files. `reserve_bytes`: the free space that the node keeps for itself."""

    def __init__(self, folder: str, reserve_bytes: int) -> None:
        self.folder = folder
        self._reserve_bytes = reserve_bytes
        self._numbers = itertools.count()
        self._unmeasured_bytes = 0

    def create_file(self) -> str:
        path = os.path.join(self.folder, str(next(self._numbers)))
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
        return path

    def write(self, path: str, offset: int, data: bytes) -> None:
        self._unmeasured_bytes += len(data)
        if self._unmeasured_bytes >= MEASURE_EVERY_BYTES:
            self._check_reserve()
            self._unmeasured_bytes = 0
        with open(path, 'r+b', buffering=0) as file:
            while data:
                written = os.pwrite(file.fileno(), data, offset)
                data, offset = data[written:], offset + written

    def _check_reserve(self) -> None:
        disk = os.statvfs(self.folder)
        if disk.f_bavail < min(self._reserve_bytes / disk.f_frsize, disk.f_blocks * RESERVE_SHARE_MAX):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


class Content:
    """`origin` and `entry` describe the old file. A new file has an empty `entry`."""

    __slots__ = ('_completed', '_copied', '_disk', '_entry', '_read_bytes', '_source', 'file', 'kept', 'origin', 'size')

    def __init__(self, source: Source, disk: Disk, origin: str, entry: JsonObject) -> None:
        self._source, self._disk, self.origin, self._entry = source, disk, origin, entry
        self.size: int = entry.get('bytes', 0)
        # The old file provides the bytes before this offset, except in the copied blocks.
        self.kept = self.size
        self.file: str | None = None
        self._copied: set[int] = set()
        self._completed = self._read_bytes = 0

    def read(self, offset: int, size: int) -> bytes:
        end = min(offset + size, self.size)
        if self.file is None:
            pieces = self._fetch(offset, end)
            self._read_bytes += size
            return b''.join(self._source.read(self.origin, self._entry, start, stop - start) for start, stop in pieces)
        self._copy(offset, end)
        with open(self.file, 'rb', buffering=0) as file:
            return os.pread(file.fileno(), size, offset)

    def write(self, offset: int, data: bytes) -> None:
        end = offset + len(data)
        pieces = list(self._list_old_pieces(offset, end))
        for start, stop in pieces:
            if (start, stop) != self._find_block(start):
                self._copy(start, stop)
        self._disk.write(self._provide_file(), offset, data)
        self._copied.update(start // self._source.block_bytes for start, _ in pieces)
        self.size = max(self.size, end)

    def truncate(self, size: int) -> None:
        os.truncate(self._provide_file(), size)
        self.size, self.kept = size, min(self.kept, size)

    def count_unread_bytes(self) -> int:
        """Returns about how many bytes `complete` would fetch that no program has used."""
        return self.kept - len(self._copied) * self._source.block_bytes - self._read_bytes

    def complete(self) -> str:
        """Copies all that remains of the old file. Returns the file on the node."""
        while self._completed < self.kept:
            end = self._completed + BLOCKS_AHEAD * self._source.block_bytes
            self._copy(self._completed, end)
            self._completed = end
        return self._provide_file()

    def discard(self) -> None:
        if self.file is not None:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self.file)
        self.file, self.size, self.kept = None, 0, 0

    def _provide_file(self) -> str:
        if self.file is None:
            file = self._disk.create_file()
            os.truncate(file, self.size)
            self.file = file
        return self.file

    def _find_block(self, offset: int) -> tuple[int, int]:
        """Returns the range of the old bytes in the block of an offset."""
        start = offset - offset % self._source.block_bytes
        return start, min(start + self._source.block_bytes, self.kept)

    def _list_old_pieces(self, start: int, end: int) -> Iterator[tuple[int, int]]:
        """Divides a range at the ends of blocks, and returns the pieces that only the old file has."""
        while start < min(end, self.kept):
            stop = min(end, self._find_block(start)[1])
            if start // self._source.block_bytes not in self._copied:
                yield start, stop
            start = stop

    def _fetch(self, start: int, end: int) -> list[tuple[int, int]]:
        source, pieces = self._source, list(self._list_old_pieces(start, end))
        ask_together([partial(source.fetch, self.origin, self._entry, at // source.block_bytes) for at, _ in pieces])
        return pieces

    def _copy(self, start: int, end: int) -> None:
        for offset, _ in self._fetch(start, end):
            first, stop = self._find_block(offset)
            data = self._source.read(self.origin, self._entry, first, stop - first)
            self._disk.write(self._provide_file(), first, data)
            self._copied.add(first // self._source.block_bytes)
