"""Keeps the outcomes that the worker has not sent yet in the state file. The executor reads them only if the worker
dies, so that no finished item runs again. A write to the file takes 1 us, where a message would wake the executor for
each item."""

from __future__ import annotations

import struct
import threading
from os import pwrite

from .channel import Message

# The position of the first record in the state file. A record is [u64 item][frame].
RECORDS_AT = 16 * 1024
# A longer result costs as much as a message (bytes).
LINE_BYTES_MAX = 4 * 1024
ITEM = struct.Struct('<Q')
pack_result = struct.Struct('<QIBI').pack
pack_piece = struct.Struct('<QIB').pack
RESULTS = ord(Message.RESULTS)
# The letter of a step of an item. No message has it.
PIECE = ord('P')


class Records:
    """`view[0]` is the current item, and `view[1]` the size of the records. Each method that adds one returns False if
    the disk is full, or if the job limits the size of files."""

    def __init__(self, handle: int, view: memoryview) -> None:
        self._handle, self._view = handle, view
        self._lock = threading.Lock()
        self._unsent: set[int] = set()

    @property
    def size(self) -> int:
        return self._view[1]

    def add(self, item: int, frame: bytes) -> bool:
        """Any thread may call this."""
        with self._lock:
            self._unsent.add(item)
            return self._write(ITEM.pack(item) + frame)

    def add_result(self, item: int, line: bytes) -> bool:
        """For a worker that runs one item at a time. Also returns False for a long line."""
        size = len(line)
        return size <= LINE_BYTES_MAX and self._write(pack_result(item, size + 5, RESULTS, 1) + line + b'\n')

    def add_piece(self, piece: bytes) -> bool:
        """Records a step of the current item. If the worker dies, the failure of the item contains these pieces."""
        return self._write(pack_piece(self._view[0], len(piece), PIECE) + piece)

    def _write(self, record: bytes) -> bool:
        view = self._view
        try:
            size = pwrite(self._handle, record, RECORDS_AT + view[1])
        except OSError:
            return False
        if size < len(record):
            return False
        view[1] += size
        return True

    def forget(self, items: range) -> None:
        """Must be called when items that run at once have been sent."""
        with self._lock:
            self._unsent.difference_update(items)
            if not self._unsent:
                self._view[1] = 0

    def clear(self) -> None:
        self._unsent.clear()
        self._view[1] = 0
