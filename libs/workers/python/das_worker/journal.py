"""The journal of one part of a command in place (ADR 102). With it, a later attempt repeats only the item that was
running. libs/execution/src/core/journal defines the format, and the executor reads it."""

from __future__ import annotations

import contextlib
import json
import os
import threading
from binascii import crc32

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

LAST_LINE = b'.\n'
# Maximum output that the running items keep in memory for their records (bytes).
HELD_BYTES_MAX = 8 * 1024 * 1024
# The part ends when its journal has this size, so that a later attempt can read it at once (bytes).
FULL_BYTES = 32 * 1024 * 1024
TEXT_BYTES = 200
encode = json.JSONEncoder(separators=(',', ':')).encode


class Journal:
    """Any thread may record the output and the end of an item."""

    def __init__(self, head: JsonObject) -> None:
        """Raises OSError."""
        self._fence, self._is_shared = head['fence'], head['isShared']
        self._folder = os.path.dirname(head['path'])
        self._numbered: dict[int, JsonObject] = {}
        self._renumbered: dict[str, list[JsonObject]] = {}
        if 'replay' in head:
            self._read_finished(head['replay'])
        self._handle = os.open(head['path'], os.O_WRONLY)
        self._size = max(0, os.fstat(self._handle).st_size - len(LAST_LINE))
        self._lock = threading.Lock()
        self._held_bytes = 0
        # The part must start no further item.
        self.is_closed = False

    def _read_finished(self, path: str) -> None:
        with open(path, 'rb') as file:
            for record in json.load(file):
                if 'claim' in record:
                    self._renumbered.setdefault(record['key'], []).append(record)
                else:
                    self._numbered[record['end']] = record

    def start(self, number: int, item: bytes) -> bool:
        """Returns whether the item may start. The record comes before the test of the fence. So a successor either
        reads the record, or has closed the fence in time."""
        text = item[:TEXT_BYTES].decode('utf-8', 'replace')
        if self._append('{"start":%d,"text":%s}' % (number, encode(text))) and self._is_fence_open():
            return True
        self.is_closed = True
        self.withdraw(number)
        return False

    def _is_fence_open(self) -> bool:
        try:
            # A network file system asks its server when a file is opened. It could answer `stat` from its cache.
            handle = os.open(self._fence, os.O_RDONLY)
        except OSError:
            return False
        try:
            return os.fstat(handle).st_size == 0
        finally:
            os.close(handle)

    def withdraw(self, number: int) -> None:
        """Records that an item has not run despite its start."""
        self._append('{"unstarted":%d}' % number)

    def find_result(self, number: int, item: bytes) -> JsonObject | None:
        """Returns the result that an earlier attempt has recorded for an item."""
        record = self._numbered.pop(number, None)
        equal = self._renumbered.get(to_key(item)) if self._renumbered else None
        while record is None and equal:
            record = self._claim(equal.pop())
        return record and record['result']

    def _claim(self, record: JsonObject) -> JsonObject | None:
        """Equal items can be in different parts, and only one of them may use a result."""
        try:
            os.close(os.open(os.path.join(self._folder, record['claim']), os.O_CREAT | os.O_EXCL, 0o600))
        except FileExistsError:
            return None
        return record

    def hold(self, size: int) -> bool:
        """Counts output that is kept for a record, or releases it. Returns False if there is no room. The item then gets
        no end, so only the commit protects it, and the part ends."""
        with self._lock:
            if self._held_bytes + size > HELD_BYTES_MAX:
                self.is_closed = True
                return False
            self._held_bytes += size
            return True

    def end(self, number: int, item: bytes, result: JsonObject, is_failure: bool) -> None:
        failure = ',"isFailure":true' if is_failure else ''
        self._append('{"end":%d,"key":%s%s,"result":%s}' % (number, encode(to_key(item)), failure, encode(result)))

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


def to_key(item: bytes) -> str:
    if len(item) <= TEXT_BYTES:
        return '=' + item.decode('latin-1')
    # Imported late, because OpenSSL would delay the start of every worker.
    from hashlib import sha256

    return sha256(item).hexdigest()
