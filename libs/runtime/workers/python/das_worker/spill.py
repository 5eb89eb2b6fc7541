"""Stores lines in files. The lines can be read repeatedly, and need not fit in memory."""

from __future__ import annotations

import heapq
import os

from .exact import decode_exact
from .keys import normal, order

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from typing import Any

    from das_sandbox.json_types import JsonObject

# Maximum size of one file (bytes). So a step also works on a node that limits the size of files.
FILE_BYTES = 512 * 1024 * 1024
READ_BYTES = 256 * 1024
# Size of the read buffer of each bucket while many buckets are merged (bytes).
MERGE_READ_BYTES = 32 * 1024


def open_file(number: int) -> int:
    """Creates a file without a name in the worker's own folder, because the script may have changed to a read-only
    folder. The kernel deletes the file when the last process closes it."""
    name = os.path.join(os.environ.get('DAS_WORKER_FOLDER') or os.environ.get('TMPDIR', ''), '.das-spill-%d' % number)
    handle = os.open(name, os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o600)
    os.unlink(name)
    return handle


class Spill:
    """Stores data in order of arrival, separately for each bucket (a group of keys that are reduced together). `source`
    is the number of the bucket, or 0 if the data has no buckets."""

    def __init__(self) -> None:
        self._files: list[int] = []
        self._size = 0
        self._extents: dict[int, list[list[int]]] = {}
        self.lines = 0

    def add(self, source: int, raw: bytes) -> None:
        if not self._files or self._size + len(raw) > FILE_BYTES:
            self._open()
        view = memoryview(raw)
        while view:
            view = view[os.write(self._files[-1], view) :]
        self._note(source, len(raw))
        self.lines += raw.count(b'\n')

    def _open(self) -> None:
        self._files.append(open_file(len(self._files)))
        self._size = 0

    def _note(self, source: int, length: int) -> None:
        extents = self._extents.setdefault(source, [])
        file = len(self._files) - 1
        if extents and extents[-1][0] == file and extents[-1][1] + extents[-1][2] == self._size:
            extents[-1][2] += length
        else:
            extents.append([file, self._size, length])
        self._size += length

    @property
    def sources(self) -> list[int]:
        return sorted(self._extents)

    def blocks(self, source: int, read_bytes: int = READ_BYTES) -> Iterator[bytes]:
        """Yields the lines of one bucket in blocks that end with a line break. Adds the last line break if it is
        missing."""
        rest = b''
        for file, start, length in self._extents.get(source, ()):
            end = start + length
            while start < end:
                piece = os.pread(self._files[file], min(read_bytes, end - start), start)
                start += len(piece)
                cut = piece.rfind(b'\n') + 1
                if cut == 0:
                    rest += piece
                    continue
                yield rest + piece[:cut]
                rest = piece[cut:]
        if rest:
            yield rest + b'\n'

    def close(self) -> None:
        for handle in self._files:
            os.close(handle)
        self._files = []


def merged(spill: Spill) -> Iterable[tuple[Any, bytes, JsonObject]]:
    """Merges the lines of all buckets in key order, and yields each as (sort value of the key, line, parsed line). A
    line has the form `{"key":…,"value":…}`. Each bucket must already be sorted."""
    return heapq.merge(*[ordered(spill, source) for source in spill.sources], key=lambda entry: entry[0])


def ordered(spill: Spill, source: int) -> Iterator[tuple[Any, bytes, JsonObject]]:
    for block in spill.blocks(source, MERGE_READ_BYTES):
        for line, parsed in zip(block[:-1].split(b'\n'), decode_exact(block)):
            yield order(normal(parsed['key'])), line, parsed


class Results:
    """The argument of `gather`: an iterable with a length. It can be read repeatedly. Its content is in files and never
    in memory as a whole."""

    def __init__(self, spill: Spill, keyed: bool) -> None:
        self._spill = spill
        self._keyed = keyed

    def __len__(self) -> int:
        return self._spill.lines

    def __iter__(self) -> Iterator[object]:
        if self._keyed:
            for _, _, parsed in merged(self._spill):
                yield parsed
            return
        for source in self._spill.sources:
            for block in self._spill.blocks(source):
                yield from decode_exact(block)
