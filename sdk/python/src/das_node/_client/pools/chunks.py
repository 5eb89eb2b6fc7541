"""Sends the short calls of a large `map` in chunks, because an item costs the cluster more than such a call.

A worker ends a chunk early if it takes too long, so a wrong size cannot put many slow calls into one slot.
"""

from __future__ import annotations

import pickle
import time
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import CancelledError
from itertools import chain
from operator import length_hint
from statistics import median_low
from typing import TYPE_CHECKING, Any

from das_node._client.jobs.submission import list_row_texts
from das_node._transfer import wire
from das_node._transfer.definitions import Encoded

from .calls import Call, Moment
from .outcomes import ChunkOutcome
from .pickling import PLAIN_TYPES, format_item
from .tally import Tally

if TYPE_CHECKING:
    from typing_extensions import TypeGuard

Rows = Sequence[tuple[Any, ...]]

BLOCK_CALLS = 1_000
SHORT_CHUNK_CALLS = 50
# Even the largest chunk must fit into a request that is nearly full.
BLOCK_BYTES = 128 * 1024
# At least this many calls run alone, to measure their time. The others wait for half of them. In case the calls are
# slow and more nodes could run them, one further block follows after each such time (s).
PROBES_MIN = 256
PROBE_PATIENCE = 2.0
# The cluster applies these keywords to an item, but the caller means a call.
PER_CALL_KEYWORDS = frozenset(
    {'call_timeout', 'cpu_time', 'item_output', 'items_per_part', 'items_per_slot', 'max_time', 'retries'}
    | {'quotas', 'rate', 'tenant_concurrency', 'tenant_rate'}
)


def count_probes(total: int | None, slots: int, keywords: Mapping[str, Any]) -> int | None:
    """Returns how many calls of a map measure the time of a call, or None if the map needs an item for each call."""
    probes = max(PROBES_MIN, 4 * slots)
    needs_items = 'batch_size' in keywords or not PER_CALL_KEYWORDS.isdisjoint(keywords)
    return probes if (total or 0) > 2 * probes and not needs_items else None


def is_plain_block(rows: Rows) -> bool:
    """Returns whether calls can share one pickle. They would also share a list that two of them get."""
    values = list(chain.from_iterable(rows))
    kinds = set(map(type, values))
    # The test of the lengths avoids a huge pickle.
    if kinds - PLAIN_TYPES or (kinds & {str, bytes} and sum(map(length_hint, values)) > BLOCK_BYTES):
        return False
    return len(pickle.dumps(rows, wire.PROTOCOL)) <= BLOCK_BYTES


class Chunk(Call):
    """The calls from `index` on. Without an item, it is a block that waits to be divided."""

    __slots__ = ('rows',)
    owner: Chunker

    def __init__(self, owner: Chunker, moment: Moment, item: Encoded | None, index: int, rows: Rows) -> None:
        super().__init__(owner, moment, item, index)
        self.rows = rows


def is_block(call: Call) -> TypeGuard[Chunk]:
    """Returns whether a call stands for several calls that cannot be sent yet."""
    return call.item is None and isinstance(call, Chunk)


class Chunker:
    """The owner of the chunks of one map. It passes the outcomes of their calls to `tally`."""

    is_paced = True

    def __init__(self, tally: Tally, function: Encoded, probes: int, put_back: Callable[[list[Call]], None]) -> None:
        self.cell = tally.cell
        self.record = tally.record
        self._tally = tally
        self._function = function
        self._probes = probes
        self._put_back = put_back
        # The sizes that the latest chunks should have had. The median ignores the imports of a first call.
        self._sizes: deque[int] = deque(maxlen=PROBES_MIN // 2)
        self._patient_until = time.monotonic() + PROBE_PATIENCE

    @property
    def is_abandoned(self) -> bool:
        return self._tally.is_abandoned

    @is_abandoned.setter
    def is_abandoned(self, value: bool) -> None:
        self._tally.is_abandoned = value

    @property
    def has_short_calls(self) -> bool:
        """Whether the latest calls were so short, and their results so small, that a chunk has many."""
        return bool(self._sizes) and self._sizes[-1] >= SHORT_CHUNK_CALLS

    def divide(self, block: Chunk) -> list[Call]:
        """Returns the chunks of a block, followed by the part of it that must still wait."""
        probes, self._probes = self._probes, max(self._probes - len(block.rows), 0)
        chunks, rest = self._cut(block, 0, 1, probes), block.rows[probes:]
        sizes = self._sizes.copy()
        if self.is_abandoned or not rest:
            return chunks
        if len(sizes) == sizes.maxlen or time.monotonic() >= self._patient_until:
            self._patient_until = time.monotonic() + PROBE_PATIENCE
            return chunks + self._cut(block, probes, median_low(sizes or [1]))
        return [*chunks, Chunk(self, block.moment, None, block.index + probes, rest)]

    def _cut(self, block: Chunk, start: int, size: int, end: int = BLOCK_CALLS, pause: object = None) -> list[Call]:
        chunks: list[Call] = []
        _, objects, code, *_ = self._function
        for at in range(start, min(end, len(block.rows)), size):
            rows = block.rows[at : at + size]
            text = wire.CHUNK_MARK + wire.encode_inline(pickle.dumps((rows, pause), wire.PROTOCOL))
            encoded = Encoded(
                format_item(self._function, text, block.index + at), objects, code, texts=list_row_texts(rows)
            )
            chunks.append(Chunk(self, block.moment, encoded, block.index + at, rows))
            chunks[-1].is_repeat = block.is_repeat or pause is not None
        return chunks

    def start(self) -> None:
        """A chunk has its item from the beginning."""

    def finish(self, call: Any, value: ChunkOutcome | None, error: BaseException | None) -> None:
        if value is not None:
            self._sizes.append(value.size)
            done = len(value.values)
            paused = self._cut(call, done, 1, done + 1, value.pause) if value.pause else []
            self._put_back(paused + self._cut(call, done + len(paused), min(value.size, done)))
            self._tally.finish_many(call.index, value.values, value.errors)
        elif error is not None:
            self._tally.finish_many(call.index, [None] * len(call.rows), dict.fromkeys(range(len(call.rows)), error))

    def cancel_unsent(self, call: Call) -> bool:
        self.finish(call, None, CancelledError())
        return True
