"""Runs `map` of a script with lists of items, for the option `batchSize`. Each item still has its own outcome."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from time import monotonic

from das_sandbox.limits import allow_cpu

from . import failures
from .channel import U32, Closed, Message, create_frame
from .encode import check_result, encode, forget_failed, to_bytes
from .exact import encode_exact
from .mapping import ASYNC_GENERATOR, GENERATOR, describe, text_of
from .outcomes import to_failure, to_pairs
from .pairs import Pairs, PairsError
from .reporting import FLUSH_BYTES, begin_slice, get_failures_max

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .channel import Channel
    from .heads import MapHead
    from .script import Script
    from .state import State

WRONG_RESULT_HINT = 'return a list with one element for each item, or None'


class Unreadable:
    """Stands for an item that is not JSON. It fails alone, and the script does not get it."""

    def __init__(self, line: bytes, thrown: BaseException) -> None:
        self.failure = failures.describe(thrown, 'the item is not JSON: %s' % thrown, with_traceback=False)
        self.line = line


class Outcomes:
    """Collects the outcomes of the items of a batch, in order. Results that follow each other share a frame."""

    def __init__(self, first: int) -> None:
        # The frames by their first items.
        self.frames: dict[int, bytes] = {}
        self.failures = 0
        self._at = first
        self._lines: list[bytes] = []
        self._size = 0

    def add_result(self, line: bytes) -> None:
        """Raises Limit."""
        check_result(len(line))
        self._lines.append(line)
        self._at += 1
        self._size += len(line)
        if self._size > FLUSH_BYTES:
            self.close_lines()

    def add_frame(self, frame: bytes) -> None:
        self.close_lines()
        self.frames[self._at] = frame
        self._at += 1

    def add_failure(self, item: object, failure: JsonObject) -> None:
        if isinstance(item, Unreadable):
            outcome = to_failure(self._at, item.failure, item.line)
        else:
            outcome = to_failure(self._at, failure, text_of(item))
        self.failures += outcome.failures
        self.add_frame(outcome.frame)

    def close_lines(self) -> None:
        if count := len(self._lines):
            self.frames[self._at - count] = create_frame(
                Message.RESULTS, U32.pack(count), b'\n'.join(self._lines), b'\n'
            )
            self._lines, self._size = [], 0


class Batch:
    """The items from `first` on. The script gets `given`, and may change that list."""

    def __init__(self, script: Script, buckets: int, first: int, items: list[object]) -> None:
        self.given = [item for item in items if type(item) is not Unreadable]
        self._script, self._first, self._items, self._count = script, first, items, len(self.given)
        self._pairs = Pairs(script, buckets) if buckets else None
        self._to_line = encode_exact if script.has('gather') else encode

    def fail(self, failure: JsonObject) -> Outcomes:
        outcomes = Outcomes(self._first)
        for item in self._items:
            outcomes.add_failure(item, failure)
        return outcomes

    def encode(self, returned: object) -> Outcomes:
        """Returns the outcomes for the result of the call. Raises the exceptions of a generator that it has returned."""
        values = self._list_values(returned)
        if values is None or len(values) != self._count:
            result = 'no list' if values is None else 'a list of %d' % len(values)
            message = 'the function got a batch of %d, but returned %s' % (self._count, result)
            return self.fail({'message': message, 'hint': WRONG_RESULT_HINT})
        outcomes, rest = Outcomes(self._first), iter(values)
        for item in self._items:
            if isinstance(item, Unreadable):
                outcomes.add_failure(item, item.failure)
            elif isinstance(value := next(rest), BaseException):
                outcomes.add_failure(item, failures.describe(value))
            else:
                self._add(outcomes, item, value)
        outcomes.close_lines()
        return outcomes

    def _list_values(self, returned: object) -> list[object] | None:
        if returned is None:
            return [None] * self._count
        is_iterable = isinstance(returned, Iterable) or type(returned) is ASYNC_GENERATOR
        return self._script.drain(returned) if is_iterable and not isinstance(returned, (str, bytes, Mapping)) else None

    def _add(self, outcomes: Outcomes, item: object, value: object) -> None:
        try:
            if self._pairs is None:
                is_generator = type(value) in (GENERATOR, ASYNC_GENERATOR)
                outcomes.add_result(to_bytes(self._to_line(self._script.drain(value) if is_generator else value)))
            else:
                self._pairs.add(value)
                outcomes.add_frame(to_pairs(1, self._pairs.take()).frame)
        except BaseException as thrown:
            outcomes.add_failure(item, describe_thrown(thrown))


def describe_thrown(thrown: BaseException) -> JsonObject:
    """Raises Closed."""
    if isinstance(thrown, Closed):
        raise thrown
    forget_failed()
    return describe(thrown.cause if isinstance(thrown, PairsError) else thrown)


class ScriptBatches:
    """Divides the items of a part into batches. `arrived` is the end of the items that the worker has."""

    def __init__(self, script: Script, head: MapHead) -> None:
        self._script, self._head = script, head
        self._waiting: list[object] = []
        self.arrived = head['to'] if 'base' in head else head['from']

    def add_page(self, count: int, block: bytes) -> None:
        try:
            items = self._script.decode_items(block)
        except (ValueError, RecursionError, MemoryError):
            items = []
        self._waiting += items if len(items) == count else map(self._decode, block[:-1].split(b'\n'))
        self.arrived += count

    def _decode(self, line: bytes) -> object:
        try:
            [item] = self._script.decode_items(line)
        except (ValueError, RecursionError, MemoryError) as thrown:
            return Unreadable(line, thrown)
        return item

    def find_end(self, first: int) -> int:
        return min(first + self._head.get('batchSize', 1), self._head['to'])

    def take(self, first: int) -> Batch:
        end, base = self.find_end(first), self._head.get('base')
        items = self._waiting[: end - first] if base is None else list[object](range(base + first, base + end))
        del self._waiting[: end - first]
        return Batch(self._script, self._head['buckets'], first, items)


def map_batches(channel: Channel, script: Script, state: State, head: MapHead) -> JsonObject:
    """Runs one batch at a time, and sends its outcomes before the next one starts. Returns the content of `ENDED`."""
    try:
        call = script.caller('map', 1)
    except TypeError as fault:
        return {'fatal': failures.describe(fault, str(fault), with_traceback=False)}
    batches, slice_end, failed = ScriptBatches(script, head), begin_slice(head, state), 0
    first = state.view[3] = head['from']
    while first < head['to'] and failed < get_failures_max(head):
        end = batches.find_end(first)
        is_over = monotonic() >= slice_end or state.is_lease_over
        if (first > head['from'] and is_over) or not receive_items(channel, batches, end):
            break
        if head.get('startsAhead'):
            channel.wait_for_start()
        # The executor first halts the part, and then reads this number. So it knows each item that can still start.
        state.view[3] = end
        if state.is_part_ending:
            state.view[3] = first
            break
        batch = batches.take(first)
        try:
            allow_cpu(state.cpu_ms)
            script.streams.item = batch.given
            script.streams.enter()
            outcomes = batch.encode(call(batch.given) if batch.given else None)
        except BaseException as thrown:
            outcomes = batch.fail(describe_thrown(thrown))
        channel.send_frames(b''.join(outcomes.frames.values()))
        first = state.view[0] = end
        failed += outcomes.failures
    return {}


def receive_items(channel: Channel, batches: ScriptBatches, end: int) -> bool:
    """Returns False if the input ends before the item `end`."""
    while batches.arrived < end:
        kind, payload = channel.read()
        if kind == Message.INPUT_ENDED:
            return False
        if kind == Message.PAGE:
            batches.add_page(U32.unpack_from(payload)[0], payload[4:])
    return True
