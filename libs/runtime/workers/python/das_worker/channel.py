"""Exchanges frames with the executor over file descriptor 3: [u32 length, little endian][one byte: type][payload]. The
size of a frame is limited in both directions."""

from __future__ import annotations

import io
import os
import select
import struct
import threading
from collections import deque
from itertools import count
from time import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    Send = Callable[[str, bytes], None]

FD = 3
# Maximum size of a frame (bytes). A frame can contain a result of 16 MiB and a header.
FRAME_BYTES_MAX = 17 * 1024 * 1024
HEAD = struct.Struct('<IB')
U32 = struct.Struct('<I')
IOV_MAX = 64


class Message:
    """The letter of each type of message. libs/runtime/workers/src/protocol defines the payloads."""

    # From the executor.
    INSPECT = 'I'
    LOAD = 'L'
    BEGIN = 'B'
    PAGE = 'D'
    INPUT_ENDED = 'E'
    BLOCK_STORED = 'A'
    REPLY = 'V'
    PLACE = 'P'
    CANCEL = 'G'
    # To the executor.
    READY = 'R'
    INSPECTED = 'I'
    LOADED = 'L'
    RESULTS = 'O'
    PAIRS = 'Q'
    STEP_LINES = 'W'
    BLOCK = 'K'
    ITEM_OUTPUT = 'Y'
    ITEM_SUCCEEDED = 'Z'
    ITEM_FAILED = 'F'
    CALL = 'C'
    OBJECT_BYTES = 'U'
    ENDED = 'X'
    OF_ITEM = 'M'
    PRINTED = 'G'
    BOUND = 'J'


class Closed(BaseException):
    """The executor has closed the connection, so the worker has no more work."""


class Channel:
    """The connection to the executor. Only one thread may read. Any thread may write, but not in a process that the
    script forked."""

    def __init__(self) -> None:
        os.set_blocking(FD, True)
        self._pid = os.getpid()
        self._input = io.BufferedReader(io.FileIO(FD, closefd=False), 1 << 16)
        # Frames that arrived while the worker waited for a reply. They contain at most all items of the running part.
        self._ahead: deque[tuple[str, bytes]] = deque()
        self._numbers = count(1)
        # The functions that pass a reply to the thread that waits for it, by the number of its request.
        self._waiting_threads: dict[int, Callable[[JsonObject], None]] = {}
        self._writing = threading.Lock()

    def read(self) -> tuple[str, bytes]:
        """Returns the next frame: (type, payload). Raises Closed if the executor has closed the connection."""
        while True:
            kind, payload = self._ahead.popleft() if self._ahead else self._next()
            # No caller waits for a reply at this point, so a late reply is ignored.
            if kind != Message.REPLY:
                return kind, payload

    def poll(self) -> tuple[str, bytes] | None:
        """Returns the next frame, which can be a reply, or None if none has arrived. Raises Closed."""
        if self._ahead:
            return self._ahead.popleft()
        return self._next() if self._has_input() or select.select([FD], [], [], 0)[0] else None

    def put_back(self, frame: tuple[str, bytes]) -> None:
        self._ahead.appendleft(frame)

    @property
    def ours(self) -> bool:
        """Returns whether the current process is the worker, and not a process that the script forked."""
        return os.getpid() == self._pid

    def tell(self, question: JsonObject, send: Send | None = None) -> int:
        """Sends a request and does not wait for the reply, which is ignored. Returns the number of the request."""
        number = next(self._numbers)
        (send or self.send)(Message.CALL, dumps({'id': number, **question}))
        return number

    def ask_in_thread(self, question: JsonObject, send: Send) -> JsonObject:
        """Like `ask`, for a thread that must not read. The reading thread must give each reply to `pass_to_thread`."""
        from queue import SimpleQueue

        number, replies = next(self._numbers), SimpleQueue()
        self._waiting_threads[number] = replies.put
        send(Message.CALL, dumps({'id': number, **question}))
        return replies.get()

    def pass_to_thread(self, reply: JsonObject) -> None:
        if put := self._waiting_threads.pop(reply['id'], None):
            put(reply)

    def ask(self, question: JsonObject, send: Send | None = None) -> JsonObject:
        """Sends a request and returns the reply. A signal handler of the script can end the wait with an exception. The
        channel then stays usable."""
        import json

        number = self.tell(question, send)
        while True:
            if not self._has_input():
                select.select([FD], [], [])
            kind, payload = self._next()
            if kind != Message.REPLY:
                self._ahead.append((kind, payload))
                continue
            answer = json.loads(payload)
            if answer['id'] == number:
                return answer
            self.pass_to_thread(answer)
            if 'untilMs' in answer:
                # This permit belongs to another item, so it is kept for `poll`.
                self._ahead.append((kind, payload))

    def wait_for_start(self) -> None:
        """Waits until the rate of the job lets the next item start."""
        while not is_valid(self.ask({'op': 'start'})):
            pass

    def _has_input(self) -> bool:
        # The lock prevents other threads from writing while the descriptor is non-blocking.
        with self._writing:
            os.set_blocking(FD, False)
            try:
                return bool(self._input.peek(1))
            except OSError:
                raise Closed from None
            finally:
                os.set_blocking(FD, True)

    def _next(self) -> tuple[str, bytes]:
        try:
            head = self._input.read(HEAD.size)
            if len(head) < HEAD.size:
                raise Closed
            length, kind = HEAD.unpack(head)
            if length > FRAME_BYTES_MAX:
                raise Closed
            payload = self._input.read(length)
        except OSError:
            raise Closed from None
        if len(payload) < length:
            raise Closed
        return chr(kind), payload

    def send(self, kind: str, *chunks: bytes | memoryview) -> None:
        self._write([HEAD.pack(sum(map(len, chunks)), ord(kind)), *chunks])

    def send_frames(self, *frames: bytes) -> None:
        self._write([*frames])

    def send_json(self, kind: str, value: object) -> None:
        self.send(kind, dumps(value))

    def send_raw(self, kind: str, head: JsonObject, *chunks: bytes) -> None:
        """Sends a frame whose payload has three fields: the length of a JSON header, the header, and raw bytes."""
        text = dumps(head)
        self.send(kind, U32.pack(len(text)), text, *chunks)

    def _write(self, chunks: list[bytes | memoryview]) -> None:
        if os.getpid() != self._pid:
            raise Closed
        with self._writing:
            try:
                while chunks:
                    sent = os.writev(FD, chunks[:IOV_MAX])
                    while chunks and sent >= len(chunks[0]):
                        sent -= len(chunks.pop(0))
                    if sent:
                        chunks[0] = memoryview(chunks[0])[sent:]
            except OSError:
                raise Closed from None


def create_frame(kind: str, *chunks: bytes | memoryview) -> bytes:
    return b''.join((HEAD.pack(sum(map(len, chunks)), ord(kind)), *chunks))


def is_valid(permit: JsonObject) -> bool:
    """Returns whether an item may still start with this permit."""
    return time() * 1000 <= permit['untilMs']


def dumps(value: object) -> bytes:
    import json

    return json.dumps(value, separators=(',', ':')).encode()
