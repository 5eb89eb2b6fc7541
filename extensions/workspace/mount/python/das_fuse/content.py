"""The bytes of files. Written bytes are in a sparse file on the node. All others come from the old file."""

from __future__ import annotations

import bisect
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


class Disk:
    """The folder of the written files. `reserve_bytes`: the free space that the node keeps for itself."""

    def __init__(self, folder: str, reserve_bytes: int) -> None:
        self.folder = folder
        self._reserve_bytes = reserve_bytes
        self._numbers = itertools.count()
        self._unmeasured_bytes = 0
        # The last written file stays open, because a program usually continues with it.
        self._open_path, self._handle = '', -1

    def create_file(self) -> str:
        path = os.path.join(self.folder, str(next(self._numbers)))
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
        return path

    def write(self, path: str, offset: int, data: bytes) -> None:
        self._unmeasured_bytes += len(data)
        if self._unmeasured_bytes >= MEASURE_EVERY_BYTES:
            self._check_reserve()
            self._unmeasured_bytes = 0
        if path != self._open_path:
            self._close()
            self._handle, self._open_path = os.open(path, os.O_WRONLY), path
        while data:
            written = os.pwrite(self._handle, data, offset)
            data, offset = data[written:], offset + written

    def allocate(self, path: str, start: int, end: int) -> None:
        self._check_reserve(end - start)
        with open(path, 'r+b', buffering=0) as file:
            os.posix_fallocate(file.fileno(), start, end - start)

    def remove(self, path: str) -> None:
        if path == self._open_path:
            self._close()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)

    def _close(self) -> None:
        if self._open_path:
            self._open_path = ''
            os.close(self._handle)

    def _check_reserve(self, needed_bytes: int = 0) -> None:
        disk = os.statvfs(self.folder)
        left = disk.f_bavail - needed_bytes / disk.f_frsize
        if left < min(self._reserve_bytes / disk.f_frsize, disk.f_blocks * RESERVE_SHARE_MAX):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


class Content:
    """`origin` and `entry` describe the old file. A new file has an empty `entry`."""

    __slots__ = ('_bounds', '_disk', '_entry', '_source', 'file', 'kept', 'origin', 'size')

    def __init__(self, source: Source, disk: Disk, origin: str, entry: JsonObject) -> None:
        self._source, self._disk, self.origin, self._entry = source, disk, origin, entry
        self.size: int = entry.get('bytes', 0)
        # The old file provides the bytes before this offset, except in the written ranges.
        self.kept = self.size
        self.file: str | None = None
        # The starts and the ends of the written ranges, in ascending order.
        self._bounds: list[int] = []

    def read(self, offset: int, size: int) -> bytes:
        source, end = self._source, min(offset + size, self.size)
        pieces = list(self._list_old_pieces(offset, min(end, self.kept)))
        old = ask_together([partial(source.read, self.origin, self._entry, at, stop - at) for at, stop in pieces])
        if self.file is None:
            return b''.join(old)
        with open(self.file, 'rb', buffering=0) as file:
            data = bytearray(os.pread(file.fileno(), size, offset))
        for index, (start, stop) in enumerate(pieces):
            data[start - offset : stop - offset] = old[index]
        return bytes(data)

    def write(self, offset: int, data: bytes) -> None:
        self._disk.write(self._provide_file(), offset, data)
        self._add_range(offset, offset + len(data))

    def allocate(self, start: int, end: int) -> None:
        """The range behind the old bytes counts as written, so it also gets its space on the disk of the submitter."""
        start = max(start, self.kept)
        if start < end:
            self._disk.allocate(self._provide_file(), start, end)
            self._add_range(start, end)

    def _add_range(self, offset: int, end: int) -> None:
        self.size = max(self.size, end)
        if self._bounds and self._bounds[-1] == offset:
            self._bounds[-1] = end
            return
        # An odd index lies within a range, which then absorbs the new one.
        first, last = bisect.bisect_left(self._bounds, offset), bisect.bisect_right(self._bounds, end)
        self._bounds[first:last] = [offset][first % 2 :] + [end][last % 2 :]

    def truncate(self, size: int) -> None:
        os.truncate(self._provide_file(), size)
        first = bisect.bisect_left(self._bounds, size)
        self._bounds[first:] = [size][: first % 2]
        self.size, self.kept = size, min(self.kept, size)

    def list_ranges(self) -> list[tuple[int, int]]:
        """Returns the start and the end of each written range."""
        return [(self._bounds[at], self._bounds[at + 1]) for at in range(0, len(self._bounds), 2)]

    def count_blocks(self) -> int:
        """Returns the used space in units of 512 bytes."""
        old = min(self._entry.get('blocks', 0), self.kept and (self.kept + 4095) // 4096 * 8)
        return self._entry.get('blocks', 0) if self.file is None else old + os.stat(self.file).st_blocks

    def discard(self) -> None:
        if self.file is not None:
            self._disk.remove(self.file)
        self.file, self.size, self.kept, self._bounds = None, 0, 0, []

    def _provide_file(self) -> str:
        if self.file is None:
            file = self._disk.create_file()
            os.truncate(file, self.size)
            self.file = file
        return self.file

    def _list_old_pieces(self, start: int, end: int) -> Iterator[tuple[int, int]]:
        """Returns the pieces of a range that no item has written. Each lies within one extent."""
        extent_bytes = self._source.extent_bytes
        while start < end:
            index = bisect.bisect_right(self._bounds, start)
            stop = min(end, start - start % extent_bytes + extent_bytes, *self._bounds[index : index + 1])
            if index % 2 == 0:
                yield start, stop
            start = stop
