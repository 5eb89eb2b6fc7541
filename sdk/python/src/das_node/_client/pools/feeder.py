"""Reads the iterables of a `map` a limited distance ahead of its results, and queues their calls."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable, Iterator, Sequence, Sized
from itertools import chain, islice, repeat
from typing import Any

from das_node.errors import NotReachable

from .calls import Call
from .chunks import BLOCK_CALLS, Chunk, Chunker, count_probes, is_block, is_plain_block
from .pickling import encode_call, encode_map_function, name_unsent
from .pool import Pool
from .tally import Tally

AHEAD_CALLS = 10_000
# With the usual limit, very short calls would need a request every few milliseconds.
AHEAD_SHORT_CALLS = 100_000
AHEAD_BYTES = 8 * 1024 * 1024
# Requests are expensive. So calls are queued in groups, and only when less than this share of the limit is in use.
GROUP_CALLS = 2_500
REFILL_SHARE = 0.75
# After this time, a slow iterable gives way to results that have arrived (s).
TURN = 0.05


def count_calls(iterables: Sequence[Iterable[Any]]) -> int | None:
    """Returns the number of calls, if the iterables tell it."""
    finite = [iterable for iterable in iterables if not isinstance(iterable, repeat)]
    sizes = [len(iterable) for iterable in finite if isinstance(iterable, Sized)]
    return min(sizes) if sizes and len(sizes) == len(finite) else None


def are_plain(iterables: Sequence[Iterable[Any]]) -> bool:
    """Returns whether all items exist already. A data loader can yield the same array again with other contents."""
    return all(type(iterable) in (list, tuple, range, repeat) for iterable in iterables)


class Feeder:
    """Runs in the thread that reads the results, because iterables such as database cursors belong to one thread."""

    def __init__(
        self,
        pool: Pool,
        tally: Tally,
        fn: Callable[..., Any],
        iterables: Sequence[Iterable[Any]],
        ahead: tuple[float, float] = (AHEAD_CALLS, AHEAD_BYTES),
    ) -> None:
        self.pool = pool
        self.tally = tally
        self.count = 0
        self.is_exhausted = False
        # What the iterables or the pool raised. The reader gets it after the results of the earlier calls.
        self.error: Exception | None = None
        self._rows: Iterator[tuple[Any, ...]] = zip(*iterables)
        self._moment = pool.launcher.capture()
        self._calls_max, self._bytes_max = ahead
        self._is_default_limit = ahead == (AHEAD_CALLS, AHEAD_BYTES)
        # Large arguments are in the cluster, not in memory. So their size must not leave slots without work.
        self._calls_min = 2 * max(pool.launcher.slots, 1) * (pool.launcher.batch_size or 1)
        self._released = 0
        # The bytes of the calls that have an item for themselves.
        self._sizes: dict[int, int] = {}
        self._bytes = 0
        self._began = time.monotonic()
        # A generator can block.
        self._is_static = all(isinstance(iterable, (Sized, repeat)) for iterable in iterables)
        self._is_plain = are_plain(iterables)
        self._function = encode_map_function(fn, pool.launcher.objects, self._began)
        probes = count_probes(tally.total, pool.launcher.slots, pool.launcher.keywords) if self._is_plain else None
        self._chunker = Chunker(tally, self._function, probes, pool.put_back) if probes else None

    def release(self, index: int, count: int) -> None:
        """Makes room for further calls, because the reader has taken the results from `index` on."""
        self._released += count
        self._bytes -= self._sizes.pop(index, 0)

    def is_hungry(self) -> bool:
        """Returns whether there is room for enough calls to be worth a request."""
        ahead = self.count - self._released
        if self._is_default_limit:
            self._calls_max = AHEAD_SHORT_CALLS if self._chunker and self._chunker.has_short_calls else AHEAD_CALLS
        has_bytes = self._bytes < self._bytes_max * REFILL_SHARE or ahead < self._calls_min
        return not self.is_exhausted and has_bytes and ahead < self._calls_max * REFILL_SHARE

    def feed(self) -> None:
        """Queues calls until the limit is reached or the iterables end."""
        may_pause = not self._is_static and self._calls_max != math.inf
        turn_end = time.monotonic() + TURN
        while not self.tally.is_abandoned and (group := self._read_group(GROUP_CALLS if self._is_static else 1)):
            self.pool.add([call for call in group if call.item or is_block(call)])
            if may_pause and time.monotonic() > turn_end and not self.tally.outcomes.empty():
                break
        # The cluster holds back an incomplete batch until the job has all its items.
        if self.is_exhausted and self.pool.launcher.batch_size:
            self.pool.close()

    def _read_group(self, size: int) -> list[Call]:
        """Returns the next calls for which there is room. A single call that has no item has failed already."""
        group: list[Call] = []
        room = int(min(size, self._calls_max - (self.count - self._released)))
        if room > 0 and (block := self._read_block(min(room, BLOCK_CALLS))):
            return [block]
        for _ in range(room):
            if self._bytes >= self._bytes_max and len(self._sizes) >= self._calls_min:
                break
            try:
                args = next(self._rows)
            except Exception as error:
                self._exhaust(None if isinstance(error, StopIteration) else error)
                break
            group.append(call := self._create_call(args, self._began if self._is_plain else time.monotonic()))
            # An upload takes time, in which the workers can start.
            if call.item and call.item.stored_bytes:
                break
        return group

    def _read_block(self, size: int) -> Chunk | None:
        """Returns None from the first block on whose arguments cannot share a pickle."""
        rows = list(islice(self._rows, size)) if self._chunker else []
        if self._chunker and rows and is_plain_block(rows):
            self.count += len(rows)
            return Chunk(self._chunker, self._moment, None, self.count - len(rows), rows)
        if rows:
            self._chunker, self._rows = None, chain(rows, self._rows)
        return None

    def _create_call(self, args: tuple[Any, ...], since: float) -> Call:
        call, size = Call(self.tally, self._moment, None, self.count), 0
        self.count += 1
        try:
            launcher = self.pool.launcher
            item = call.item = encode_call(
                self._function, args, {}, launcher.objects, since, launcher.may_share, call.index
            )
            size = len(item.text) + item.stored_bytes
        except Exception as error:
            self.tally.finish(call, None, name_unsent(error, f'item {call.index}', args))
            if isinstance(error, NotReachable):
                self._exhaust(error)
        self._sizes[call.index] = size
        self._bytes += size
        return call

    def _exhaust(self, error: Exception | None) -> None:
        self.is_exhausted, self.error, self._rows = True, self.error or error, iter(())
        self.tally.total = self.count
        if self.tally.done == self.count:
            self.tally.end()
