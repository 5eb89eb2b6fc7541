"""An item in a place of a shared worker. Its outcome, its requests and its printed text carry its ID."""

from __future__ import annotations

import struct
import sys
import threading

from .channel import Message, create_frame, is_valid
from .locks import LockError, Locks
from .started import Started
from .state import current

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from das_sandbox.json_types import JsonObject

    from .channel import Channel
    from .heads import PlaceHead

ID = struct.Struct('<Q')
# Maximum size of the printed text in one frame (bytes).
PRINT_BYTES_MAX = 64 * 1024


class PlacedItem(Started):
    """Its `number` is its ID in this worker. It is also the channel of its locks and objects."""

    def __init__(self, head: PlaceHead, channel: Channel, wake: Callable[[], None]) -> None:
        super().__init__(head['id'])
        self.head = head
        self.value: object = None
        self.values: dict[str, Any] = {
            'job': head['job'],
            'context': head.get('context', {}),
            'part': head['part'],
            'attempt': head['attempt'],
            'is_repeat': head.get('isRepeat', False),
            'traceparent': head.get('traceparent'),
        }
        self.is_cancelled = False
        # The time in which the item waits for the executor does not count for its timeout.
        self.is_waiting = False
        self.locks = ItemLocks(self)
        self._channel, self._wake = channel, wake
        self._partial_lines = {1: b'', 2: b''}
        self._unended = threading.Lock()

    @property
    def ours(self) -> bool:
        return self._channel.ours

    @property
    def has_ended(self) -> bool:
        return self._unended.locked()

    def send(self, kind: str, *chunks: bytes | memoryview) -> None:
        self._channel.send(Message.OF_ITEM, ID.pack(self.number), create_frame(kind, *chunks))

    def tell(self, question: JsonObject) -> int:
        return self._channel.tell(question, self.send)

    def ask(self, question: JsonObject) -> JsonObject:
        self.is_waiting = True
        try:
            if threading.current_thread() is not threading.main_thread():
                return self._channel.ask_in_thread(question, self.send)
            # This wait reads from the channel, and can put aside frames that the main loop must handle.
            self._wake()
            return self._channel.ask(question, self.send)
        finally:
            self.is_waiting = False

    def wait_for_start(self) -> bool:
        """Waits until the rates of its job let the item start. Returns False if it has ended meanwhile."""
        while self.head.get('needsStart') and not is_valid(self.ask({'op': 'start'})):
            pass
        return not self.has_ended

    def write(self, fd: int, data: bytes) -> None:
        """Sends whole lines, because `print` writes each of its arguments separately."""
        data = self._partial_lines[fd] + data
        is_ready = b'\n' in data or len(data) >= PRINT_BYTES_MAX or self.has_ended
        self._partial_lines[fd] = b'' if is_ready else data
        for at in range(0, len(data) if is_ready else 0, PRINT_BYTES_MAX):
            self.send(Message.PRINTED, bytes([fd]), data[at : at + PRINT_BYTES_MAX])

    def end(self, frame: bytes | None) -> None:
        """Sends the outcome, unless the item has one already. Any thread may call this."""
        if not self._unended.acquire(blocking=False):
            return
        self.locks.end()
        for fd in self._partial_lines:
            self.write(fd, b'')
        if frame is not None:
            self._channel.send(Message.OF_ITEM, ID.pack(self.number), frame)


class ItemLocks(Locks):
    def check(self, function: str = 'das.lock', error: type[Exception] = LockError) -> None:
        """Any thread of the item can send requests."""
        if not self.channel.ours or not self.running:
            raise error('%s works only in the process of the script, and only until its item has ended' % function)


def find_placed() -> PlacedItem | None:
    item = current.get()
    return item if isinstance(item, PlacedItem) else None


def route_prints(is_open: bool) -> None:
    """Sends what an item prints to its own log. The streams stay the same objects, because the handlers of `logging`
    keep them. `is_open` is False during an ordinary part, whose log must not get the late output of an item."""
    for fd, stream in ((1, sys.__stdout__), (2, sys.__stderr__)):
        if stream:
            route(fd, stream, lambda text: str.encode(text, errors='backslashreplace'), is_open)
            route(fd, stream.buffer, bytes, is_open)


def route(fd: int, stream: Any, to_bytes: Callable[[Any], bytes], is_open: bool) -> None:
    vars(stream).pop('write', None)
    write_unowned = stream.write

    def write(data: Any) -> int:
        item = find_placed()
        if item is not None and item.ours:
            item.write(fd, to_bytes(data))
            return len(data)
        size = write_unowned(data)
        if is_open:
            # Text that waits in the stream would go to the log of the item that flushes it.
            stream.flush()
        return size

    stream.write = write
