"""One flush has three steps: it lists the items that have ended, calls syncfs(2), and only then records these items.
`src/core/intents.ts` defines the format of an intent."""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import re
from collections.abc import Generator, Iterable

LIBC = ctypes.CDLL(None, use_errno=True)
END_RECORD = re.compile(rb'[0-9a-f]{8} \{"end":(\d+),')
Span = tuple[int, int]


class Intent:
    """All methods raise OSError."""

    def __init__(self, path: str) -> None:
        self.path = path
        # The range of the items that can still run, or None if the attempt has ended.
        self.running: dict[str, int] | None = None
        # The paths whose file systems get the files of the items.
        self.targets: list[str] = []
        self._journal = ''
        self._is_unsettled = False
        self._flushed: set[Span] = set()

    def list_ended(self) -> set[Span]:
        """Returns the items that have ended since the last flush."""
        with open(self.path, 'rb') as file:
            head = json.loads(file.readline())
            self._is_unsettled = head.get('isUnsettled') and b'settled\n' not in file
        self._journal = head.get('journal', '')
        self.targets = [os.path.dirname(self.path), *head['paths']]
        if self.running is None:
            return {(head['from'], head['to'])}
        spans = [(head['from'], self.running['from']), (self.running['to'], head['to']), *self._read_ends()]
        return {(start, end) for start, end in spans if start < end} - self._flushed

    def _read_ends(self) -> Generator[Span]:
        """A part can last for hours, so its items count before its commit."""
        with contextlib.suppress(FileNotFoundError), open(self._journal, 'rb') as file:
            for found in filter(None, map(END_RECORD.match, file)):
                yield int(found[1]), int(found[1]) + 1

    def record(self, spans: set[Span]) -> None:
        """If the attempt can have interrupted items, their input files must stay known."""
        if self.running is None and not self._is_unsettled and not os.path.exists(self._journal):
            return os.unlink(self.path)
        ranges = json.dumps([{'from': start, 'to': end} for start, end in sorted(spans)])
        with opening(self.path, os.O_WRONLY | os.O_APPEND) as handle:
            # The first newline ends the line of a writer that was killed.
            os.write(handle, b'\n%s\n' % ranges.encode())
            os.fsync(handle)
        self._flushed |= spans


class FileSystems:
    """Flushes each file system at most once."""

    def __init__(self) -> None:
        self._errors: dict[int, int] = {}

    def sync(self, path: str) -> None:
        """Takes the nearest folder that can be opened. Raises OSError if the disk has lost a write."""
        try:
            with opening(path, os.O_RDONLY | os.O_DIRECTORY) as handle:
                device = os.fstat(handle).st_dev
                if device not in self._errors:
                    self._errors[device] = ctypes.get_errno() if LIBC.syncfs(handle) else 0
        except (OSError, ValueError):
            parent = os.path.dirname(path)
            return None if parent == path else self.sync(parent)
        if code := self._errors[device]:
            raise OSError(code, os.strerror(code), path)


def flush(intents: Iterable[Intent]) -> None:
    ended: dict[Intent, set[Span]] = {}
    for intent in intents:
        with reporting():
            if spans := intent.list_ended():
                ended[intent] = spans
    file_systems = FileSystems()
    for intent, spans in ended.items():
        with reporting():
            for path in intent.targets:
                file_systems.sync(path)
            intent.record(spans)
    for folder in {os.path.dirname(intent.path) for intent in ended}:
        with reporting(), opening(folder, os.O_RDONLY) as handle:
            os.fsync(handle)


@contextlib.contextmanager
def opening(path: str, flags: int) -> Generator[int]:
    handle = os.open(path, flags)
    try:
        yield handle
    finally:
        os.close(handle)


@contextlib.contextmanager
def reporting() -> Generator[None]:
    """Lets the other intents continue after an error. An intent is missing if its job was deleted or flushed."""
    try:
        yield
    except FileNotFoundError:
        pass
    except (OSError, ValueError, RecursionError) as fault:
        # The reader can have ended.
        with contextlib.suppress(OSError):
            os.write(2, os.fsencode('%s\n' % fault))
