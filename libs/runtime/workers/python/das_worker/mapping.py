"""Runs `map` of a script for the items of a part, one at a time."""

from __future__ import annotations

import threading
import types
from time import monotonic

from das_sandbox.limits import allow_cpu

from . import failures
from .channel import Channel, Closed
from .encode import (
    check_keys,
    check_result,
    chunks,
    encode_simplified,
    forget_failed,
    most_of_result,
    to_bytes,
    why_not_json,
)
from .exact import encode_exact
from .outcomes import Outcome, to_failure, to_pairs, to_result
from .pairs import Pairs, PairsError, join_buckets
from .reporting import FLUSH_BYTES, FLUSH_S, Full, Reporter
from .state import FINISH

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

    from das_sandbox.json_types import JsonObject

    from .files import Files
    from .heads import MapHead
    from .script import Script
    from .state import State

# Maximum time before results are sent if the script defines `combine` (seconds). It is longer than FLUSH_S, because
# `combine` reduces the output more if it receives more pairs at a time.
FLUSH_PAIRS_S = 1.0
# A result with at least this length is sent alone, so that it does not delay other results.
LONG_CHARS = 256 * 1024
GENERATOR = types.GeneratorType
ASYNC_GENERATOR = types.AsyncGeneratorType


class Mapper(Reporter):
    """Runs `map` for the items of one part."""

    def __init__(self, channel: Channel, script: Script, state: State, head: MapHead) -> None:
        super().__init__(channel, state, head)
        self.script = script
        self.state = state
        self.view = state.view
        self.records = state.records
        self.first = head['from']
        self.call = script.caller('map', 1)
        self.cpu_ms = state.cpu_ms
        if self.cpu_ms is not None:
            self.call = self._limited(self.call)
        if head.get('startsAhead'):
            self.call = self._permitted(self.call)
        if state.output:
            self.call = state.output.entering(self.call)
        self.pairs = Pairs(script, head['buckets']) if head['buckets'] else None
        self.files = script.files
        self.lines: list[str] = []
        # A result with fewer characters than this needs no exact check of its size, because a character has at most
        # four bytes.
        self.long = min(LONG_CHARS, most_of_result() // 4)
        self.sending = threading.Lock()
        # The item at `at` has run, and its failure waits for the earlier items.
        self._has_failed_item = False
        self.flush_s = FLUSH_PAIRS_S if self.pairs is not None and self.pairs.combines else FLUSH_S
        self.due_at = min(monotonic() + self.flush_s, self.slice_end)
        state.send_finished = self._send_lines
        state.locks.on_request = self._begin_effects

    def _begin_effects(self) -> None:
        self.may_have_effects = True
        self._send_lines()

    def _limited(self, call: Callable[[object], Any]) -> Callable[[object], Any]:
        def renew_and_call(item: object) -> Any:
            allow_cpu(self.cpu_ms)
            return call(item)

        return renew_and_call

    def _permitted(self, call: Callable[[object], Any]) -> Callable[[object], Any]:
        def wait_and_call(item: object) -> Any:
            self.channel.wait_for_start()
            return call(item)

        return wait_and_call

    def run_range(self, base: int) -> None:
        self._map(range(base + self.at, base + self.to))

    def run_block(self, count: int, block: bytes) -> None:
        """Maps the next `count` items. `block` contains them as JSON lines."""
        try:
            items = self.script.decode_items(block)
        except (ValueError, RecursionError, MemoryError):
            items = None
        if items is not None and len(items) == count:
            return self._map(items) if self.files is None else self._map_files(self.files, items)
        # The block contains an invalid item. To find this item, the block is parsed again line by line.
        for line in block[:-1].split(b'\n') if count else ():
            self._map_line(line)

    def _map_files(self, files: Files, items: list[JsonObject]) -> None:
        self._map(files.open(number, item) for number, item in enumerate(items, self.at))
        # Sends the results immediately, because the executor fetches further input files only after it has received
        # these results.
        self.flush()

    def _map_line(self, line: bytes) -> None:
        self.view[0] = self.at
        try:
            [item] = self.script.decode_items(line)
        except (ValueError, RecursionError, MemoryError) as thrown:
            return self.report(refuse_line(self.at, line, thrown))
        self._map((item,))

    def _map(self, items: Iterable[object]) -> None:
        if self.pairs is not None:
            return self._map_pairs(self.pairs, items)
        view, call, add, join, encode = self.view, self.call, self.lines.append, ''.join, chunks
        at, size, due_at, long, now = self.at, self.size, self.due_at, self.long, monotonic
        record, streams, is_exact = self.records.add_result, self.script.streams, self.script.has('gather')
        sources = streams.sources
        for item in items:
            # The position comes before the clock, so that the executor sees every item that can still start.
            view[0] = at
            if now() >= due_at or size >= FLUSH_BYTES:
                self.at = at
                self._flush_or_end()
                size, due_at = 0, self.due_at
            try:
                streams.item = item
                if sources:
                    streams.enter()
                value = call(item)
                kind = type(value)
                if kind is GENERATOR or kind is ASYNC_GENERATOR:
                    value = self.script.drain(value)
                try:
                    line = encode_exact(value) if is_exact else join(encode(value, 0))
                except (TypeError, ValueError) as fault:
                    line = encode_simplified(value, fault)
                if '":' in line and not is_exact:
                    check_keys(value, line)
                length = len(line)
                if length > long:
                    self.at, self.size = at, size
                    self.report(to_checked_result(line))
                    at, size = self.at, 0
                    continue
            except BaseException as thrown:
                self.at, self.size = at, size
                self._fail(thrown, item)
                at, size = self.at, 0
                continue
            add(line)
            if self.may_have_effects and not record(at, to_bytes(line)):
                self._send_lines()
            at += 1
            size += length
        self.at, self.size = at, size

    def _map_pairs(self, pairs: Pairs, items: Iterable[object]) -> None:
        call, streams = self.call, self.script.streams
        for item in items:
            self.view[0] = self.at
            if monotonic() >= self.due_at or pairs.full:
                self._flush_or_end()
            try:
                streams.item = item
                if streams.sources:
                    streams.enter()
                lines = pairs.add(call(item))
            except BaseException as thrown:
                self._fail(thrown, item)
                continue
            self.at += 1
            if self.may_have_effects and lines is not None:
                self._record_pairs(lines)

    def _record_pairs(self, lines: list[tuple[int, str]]) -> None:
        if not self.records.add(self.at - 1, to_pairs(1, join_buckets(lines)).frame):
            self.flush()

    def _flush_or_end(self) -> None:
        """Sends the finished results. Raises Full after a stop, or after the time slice if an item has run."""
        self.flush()
        now = monotonic()
        is_over = now >= self.slice_end or self.state.is_lease_over
        if (is_over and self.at > self.first) or self.view[2] >= FINISH:
            raise Full
        self.due_at = min(now + self.flush_s, self.slice_end)

    def flush(self) -> None:
        if self.pairs is None:
            self._send_lines()
        elif self.at > self.sent:
            self._flush_pairs(self.pairs)
        self.size = 0
        self.sent = self.at
        self.records.clear()

    def _send_lines(self) -> None:
        """May run in another thread while the main thread appends lines."""
        with self.sending:
            count = len(self.lines)
            if count:
                body = to_bytes('\n'.join(self.lines[:count]))
                del self.lines[:count]
                self._send_results(count, body)

    def _flush_pairs(self, pairs: Pairs) -> None:
        try:
            parts = pairs.take()
        except PairsError as fault:
            # `combine` failed for the pairs of several items, so the responsible item is unknown. The failure is
            # reported for the first one. The executor decides about the others.
            self.view[3] = self.at + self._has_failed_item
            self.channel.send_frames(to_failure(self.sent, describe(fault.cause), None).frame)
            raise Full from None
        self.channel.send_frames(to_pairs(self.at - self.sent, parts).frame)

    def _fail(self, thrown: BaseException, item: object) -> None:
        self._has_failed_item = True
        self.report(to_thrown(self.at, thrown, item))
        self._has_failed_item = False


def to_checked_result(line: str) -> Outcome:
    """Raises Limit."""
    raw = to_bytes(line)
    check_result(len(raw))
    return to_result(raw)


def to_thrown(number: int, thrown: BaseException, item: object) -> Outcome:
    if isinstance(thrown, Closed):
        raise thrown
    forget_failed()
    return to_failure(number, describe(thrown), text_of(item))


def refuse_line(number: int, line: bytes, thrown: BaseException) -> Outcome:
    failure = failures.describe(thrown, 'the item is not JSON: %s' % thrown, with_traceback=False)
    return to_failure(number, failure, line)


def describe(thrown: BaseException) -> JsonObject:
    """Describes an exception of the script, or the reason why its result cannot be sent. In the second case, the
    traceback contains no frame of the script."""
    if isinstance(thrown, failures.Limit):
        return failures.describe(thrown, with_traceback=False)
    if failures.frames_of(thrown) is None and isinstance(thrown, (TypeError, ValueError)):
        return failures.describe(thrown, why_not_json(thrown), with_traceback=False)
    return failures.describe(thrown)


def text_of(item: object) -> str:
    try:
        return ''.join(chunks(item, 0))
    except BaseException:
        forget_failed()
        return failures.repr_of(item)
