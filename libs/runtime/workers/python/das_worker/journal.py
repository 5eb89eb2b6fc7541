"""The journal of one part of a local command (ADR 26). With it, a later attempt repeats only the item that was
running. The executor's extension defines the format, and reads the journal (ADR 26)."""

from __future__ import annotations

import contextlib
import json
import os
import threading
from binascii import crc32

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .heads import WorkerJournal

LAST_LINE = b'.\n'
# Maximum output that the running items keep in memory for their records (bytes).
HELD_BYTES_MAX = 8 * 1024 * 1024
# The part ends when its journal has this size, so that a later attempt can read it at once (bytes).
FULL_BYTES = 32 * 1024 * 1024
TEXT_BYTES = 200
encode = json.JSONEncoder(separators=(',', ':')).encode


class Journal:
    """Any thread may record the output and the end of an item."""

    def __init__(self, head: WorkerJournal) -> None:
        """Raises OSError."""
        self._stop_file, self._is_shared = head['stopFile'], head['isShared']
        self._finished = read_finished(head['replay']) if 'replay' in head else {}
        self._handle = os.open(head['path'], os.O_WRONLY)
        self._size = max(0, os.fstat(self._handle).st_size - len(LAST_LINE))
        self._lock = threading.Lock()
        self._held_bytes = 0
        # The part must start no further item.
        self.is_closed = False

    def start(self, number: int, item: bytes) -> bool:
        """Returns whether the item may start. The record comes before the test of the stop file. So a successor either
        reads the record, or has written to the stop file in time."""
        text = item[:TEXT_BYTES].decode('utf-8', 'replace')
        if self._append('{"start":%d,"text":%s}' % (number, encode(text))) and self._may_start():
            return True
        self.is_closed = True
        self.withdraw(number)
        return False

    def _may_start(self) -> bool:
        try:
            # A network file system asks its server when a file is opened. It could answer `stat` from its cache.
            handle = os.open(self._stop_file, os.O_RDONLY)
        except OSError:
            return False
        try:
            return os.fstat(handle).st_size == 0
        finally:
            os.close(handle)

    def withdraw(self, number: int) -> None:
        """Records that an item has not run despite its start."""
        self._append('{"unstarted":%d}' % number)

    def find_result(self, number: int) -> JsonObject | None:
        """Returns the result that an earlier attempt has recorded for an item."""
        return self._finished.pop(number, None)

    def hold(self, size: int) -> bool:
        """Counts output that is kept for a record, or releases it. Returns False if there is no room. The item then gets
        no end, so only the commit protects it, and the part ends."""
        with self._lock:
            if self._held_bytes + size > HELD_BYTES_MAX:
                self.is_closed = True
                return False
            self._held_bytes += size
            return True

    def end(self, number: int, result: JsonObject, is_failure: bool) -> None:
        failure = ',"isFailure":true' if is_failure else ''
        self._append('{"end":%d%s,"result":%s}' % (number, failure, encode(result)))

    def _append(self, record: str) -> bool:
        """Returns whether the record is written. A full disk ends the part."""
        text = record.encode()
        data = b'%08x %s\n%s' % (crc32(text), text, LAST_LINE)
        with self._lock:
            is_written = self._write(data)
            if is_written:
                self._size += len(data) - len(LAST_LINE)
            elif self._write(LAST_LINE):
                with contextlib.suppress(OSError):
                    os.ftruncate(self._handle, self._size + len(LAST_LINE))
            self.is_closed |= not is_written or self._size > FULL_BYTES
        return is_written

    def _write(self, data: bytes) -> bool:
        try:
            written = os.pwrite(self._handle, data, self._size)
            if self._is_shared:
                os.fdatasync(self._handle)
        except OSError:
            return False
        return written == len(data)

    def close(self) -> None:
        """No item may be running."""
        os.close(self._handle)


def read_finished(path: str) -> dict[int, JsonObject]:
    with open(path, 'rb') as file:
        return {record['end']: record['result'] for record in json.load(file)}
