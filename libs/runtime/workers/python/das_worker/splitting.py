"""Runs `split` and sends its items in numbered blocks. If an earlier attempt has already stored blocks, `split` must
first yield the same items again. The worker compares these items with the stored blocks, and sends only the later
ones."""

from __future__ import annotations

import hashlib
import threading

from .channel import Channel, Closed, Message
from .convert import INFINITY, unpack_table
from .encode import to_bytes
from .exact import encode_exact
from .steps import call_with_params

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .heads import StoredBlock
    from .script import Script
    from .state import State

BLOCK_BYTES = 256 * 1024
BLOCK_ITEMS_MAX = 65_536
ITEM_BYTES_MAX = 1024 * 1024 - 1024
# Maximum time that an item waits for its block to become full (seconds). After that, the incomplete block is sent.
FLUSH_S = 0.15
# Maximum number of blocks that were sent and are not yet confirmed by the store.
UNCONFIRMED_MAX = 16
INSTEAD = (
    (str, 'text.splitlines() for its lines, or [text] for one item'),
    ((bytes, bytearray, memoryview), 'a list of str, because an item is JSON'),
    (dict, 'list(d.items()) for its pairs, or [d] for one item'),
)


class Differs(Exception):
    """`split` has yielded other items than in an earlier attempt."""


class Blocks:
    """Divides the items into blocks. If an earlier attempt has stored a block with the same number, the new block gets
    the same number of items, so that the digests of both blocks can be compared. All later blocks end when they are
    large enough, or after FLUSH_S."""

    def __init__(self, channel: Channel, stored: list[StoredBlock]) -> None:
        self._channel = channel
        self._stored = stored
        self._no = 0
        self._first = 0
        self._lines: list[bytes] = []
        self._size = 0
        # Number of blocks that were sent and are not yet confirmed.
        self._unconfirmed = 0
        self._lock = threading.Lock()
        self._ended = threading.Event()

    def __enter__(self) -> Blocks:
        try:
            threading.Thread(target=self._flush_regularly, name='das-split', daemon=True).start()
        except RuntimeError:
            # The job has reached its limit of threads, so the thread that sends incomplete blocks cannot start. Items
            # are then sent only when their block is full.
            pass
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()

    @property
    def items(self) -> int:
        return self._first + len(self._lines)

    def add(self, line: bytes) -> None:
        if len(line) > ITEM_BYTES_MAX:
            raise ValueError('item %d has %d bytes; the limit is %d' % (self.items + 1, len(line), ITEM_BYTES_MAX))
        with self._lock:
            if self._no < len(self._stored):
                self._lines.append(line)
                if len(self._lines) == self._stored[self._no]['to'] - self._stored[self._no]['from']:
                    self._compare()
                return
            if self._unconfirmed >= UNCONFIRMED_MAX or (self._lines and self._size + len(line) >= BLOCK_BYTES):
                self._await_stored()
                self._send()
            self._lines.append(line)
            self._size += len(line) + 1
            if len(self._lines) >= BLOCK_ITEMS_MAX:
                self._await_stored()
                self._send()

    def _take(self) -> tuple[JsonObject, bytes]:
        raw = b'\n'.join(self._lines) + b'\n'
        head = {
            'no': self._no,
            'from': self._first,
            'to': self._first + len(self._lines),
            'digest': hashlib.sha256(raw).hexdigest(),
        }
        self._no += 1
        self._first = head['to']
        self._lines = []
        self._size = 0
        return head, raw

    def _compare(self) -> None:
        stored = self._stored[self._no]
        head, _ = self._take()
        if head['digest'] != stored['digest']:
            raise Differs(
                'items %d to %d differ from those that an earlier attempt yielded' % (head['from'] + 1, head['to'])
            )

    def _flush_regularly(self) -> None:
        """Sends the items of an incomplete block while the script works on its next item. Runs in its own thread. Does
        not wait for confirmations, because only the main thread may read from the channel."""
        while not self._ended.wait(FLUSH_S):
            with self._lock:
                if self._no < len(self._stored) or self._unconfirmed >= UNCONFIRMED_MAX or self._ended.is_set():
                    continue
                try:
                    self._send()
                except Closed:
                    return

    def _send(self) -> None:
        if self._lines:
            head, raw = self._take()
            self._channel.send_raw(Message.BLOCK, head, raw)
            self._unconfirmed += 1

    def _await_stored(self) -> None:
        """Waits until the store has confirmed all blocks that were sent. So the script cannot yield items faster than
        the store saves them."""
        while self._unconfirmed:
            kind, _ = self._channel.read()
            if kind != Message.BLOCK_STORED:
                raise Closed
            self._unconfirmed -= 1

    def finish(self) -> None:
        with self._lock:
            if self._no < len(self._stored):
                raise Differs('only %d items were yielded; an earlier attempt yielded more' % self.items)
            self._send()
            self._await_stored()


def split(channel: Channel, script: Script, state: State, items_max: int | None) -> int:
    """Runs `split` until it has yielded all items, or `items_max` of them. Returns their number. However it ends, the
    script can release what it has opened, such as a query on a server."""
    items = None
    try:
        state.is_interruptible = True
        if state.are_results_discarded:
            raise Closed
        stored = stored_blocks(channel)
        items = unpack_table(call_with_params(script, 'split', script.functions['split']))
        check_items(items)
        # This reference delays the end of the generator until no signal can interrupt its clean-up.
        elements = script.each(items)
        with Blocks(channel, stored) as blocks:
            for item in elements:
                state.advance()
                blocks.add(to_bytes(encode_exact(item, INFINITY)))
                if blocks.items == items_max:
                    break
            blocks.finish()
        return blocks.items
    finally:
        state.is_interruptible = False
        script.close(items)


def check_items(items: object) -> None:
    """Raises TypeError for a value that is not a sequence of items."""
    kind = type(items).__name__
    for refused, instead in INSTEAD:
        if isinstance(items, refused):
            raise TypeError(
                'split must yield or return a list of items, but it returned a %s: return %s' % (kind, instead)
            )
    if not hasattr(items, '__iter__') and not hasattr(items, '__aiter__'):
        raise TypeError('split must yield or return a list of items, but it returned a %s' % kind)


def stored_blocks(channel: Channel) -> list[StoredBlock]:
    import json

    heads = []
    while True:
        kind, payload = channel.read()
        if kind == Message.INPUT_ENDED:
            return heads
        heads.extend(json.loads(payload))
