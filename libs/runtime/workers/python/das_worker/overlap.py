"""Runs several items of a part at once, and reports them in order. This module decides when items start and when they
are given up. `overlap_items` runs them."""

from __future__ import annotations

import asyncio
import json
from collections import deque
from time import monotonic
from typing import Protocol

from .channel import FD, U32, Channel, Closed, Message, is_valid
from .reporting import begin_slice, get_failures_max
from .started import Started, choose_tick_s
from .state import REPORT, current

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .heads import MapHead
    from .outcomes import Outcome
    from .state import State

    # A function encodes an outcome outside of the event loop.
    Running = asyncio.Future[Outcome | Callable[[], Outcome]]

# No item starts while the outcomes that wait for an earlier item have this size (bytes).
RECORDED_BYTES_MAX = 8 * 1024 * 1024


class Runner(Protocol):
    """Records the outcome of each item as soon as it has one."""

    def add_page(self, count: int, block: bytes) -> None: ...
    def start(self, number: int) -> Running | None: ...
    def fail(self, number: int, failure: JsonObject) -> Outcome: ...
    def forget(self, number: int) -> None: ...
    def allow_cpu(self, items: int) -> None: ...


class Overlap:
    """Runs one part. It waits in the event loop, so coroutines run while it waits. With `batchSize`, each of its items
    is a batch, whose number is that of its first item."""

    def __init__(
        self, channel: Channel, state: State, head: MapHead, loop: asyncio.AbstractEventLoop, runner: Runner
    ) -> None:
        self._channel, self._state, self._loop, self._runner = channel, state, loop, runner
        assert 'overlap' in head
        self._most = head['overlap']
        self._size = head.get('batchSize', 1)
        self._tick_s = choose_tick_s(self._most)
        self._next, self._to = head['from'], head['to']
        self._arrived = self._next if head.get('base') is None else self._to
        self._unreported: deque[Started] = deque()
        self._running: dict[Started, Running] = {}
        self._ended = self._failed = self._asked = 0
        self._failures_max = get_failures_max(head)
        self._starts_ahead = head.get('startsAhead', 0)
        self._slice_end = begin_slice(head, state)
        self._checked_at = monotonic()
        self._woken = loop.create_future()
        self._has_given_up = False

    def run(self) -> JsonObject:
        """Returns the content of the message `ENDED`. Raises Closed if the part is cancelled."""
        self._state.view[3] = self._next
        self._state.on_progress = self._record_progress
        self._state.running = self._running
        self._state.call_in_main = self._call_in_main
        try:
            while self._step():
                self._wait()
        finally:
            self._state.on_progress = self._state.call_in_main = None
        return {'isSpent': self._has_given_up or bool(self._running)}

    def _step(self) -> bool:
        """Does all that needs no wait. Returns whether the part continues."""
        if self._state.cancelled:
            raise Closed
        self._collect()
        self._report()
        while frame := self._channel.poll():
            self._receive(*frame)
        if not self._starts_ahead:
            while self._wants_more() and self._count_room() > 0:
                self._start()
        while self._wants_more() and self._asked < min(self._starts_ahead, self._count_room()):
            self._channel.tell({'op': 'start'})
            self._asked += 1
        return bool(self._unreported) or self._wants_more() or (self._asked > 0 and not self._is_halted())

    def _is_halted(self) -> bool:
        return self._has_given_up or self._failed >= self._failures_max or self._state.is_part_ending

    def _wants_more(self) -> bool:
        # Until the first item ends, the part lasts anyway. So further items start even after the time slice.
        has_slice_ended = self._ended > 0 and (monotonic() >= self._slice_end or self._state.is_lease_over)
        return self._next < self._to and not has_slice_ended and not self._is_halted()

    def _count_room(self) -> int:
        if self._state.records.size > RECORDED_BYTES_MAX:
            return 0
        running, started = len(self._running), len(self._unreported)
        complete, rest = divmod(self._arrived - self._next, self._size)
        complete += rest > 0 and self._arrived == self._to
        return min(complete, self._most['runningMax'] - running, self._most['startedMax'] - started)

    def _receive(self, kind: str, payload: bytes) -> None:
        if kind == Message.PAGE:
            count = U32.unpack_from(payload)[0]
            self._runner.add_page(count, payload[4:])
            self._arrived += count
        elif kind == Message.INPUT_ENDED:
            self._to = self._arrived - (self._arrived - self._next) % self._size
        elif kind == Message.REPLY and 'untilMs' in (reply := json.loads(payload)):
            self._asked -= 1
            if is_valid(reply):
                self._start()

    def _start(self) -> None:
        item = Started(self._next)
        # The executor first halts the part, and then reads this number. So it knows each item that can still start.
        end = self._state.view[3] = min(self._next + self._size, self._to)
        self._runner.allow_cpu(len(self._running) + 1)
        token = current.set(item)
        future = None if self._is_halted() else self._runner.start(self._next)
        current.reset(token)
        if future is None:
            # The part is halted or its journal is closed, so it ends when its running items have ended.
            self._state.view[3] = self._next
            return
        self._running[item] = future
        future.add_done_callback(self._wake)
        self._unreported.append(item)
        self._next = end

    def _collect(self) -> None:
        """Records the items that have ended, and gives up those that have exceeded a time limit."""
        now = monotonic()
        checked_at, self._checked_at = self._checked_at, now
        for item, future in list(self._running.items()):
            if future.done():
                outcome = future.result()
                self._end(item, outcome() if callable(outcome) else outcome)
            elif self._state.view[2] >= REPORT:
                self._give_up(item, {'code': 'ITEM_INTERRUPTED', 'message': 'stopped'})
            elif excess := item.find_excess(self._most, checked_at, now, self._tick_s):
                self._give_up(item, excess)
        # The executor stops the worker only if this loop no longer runs.
        self._state.view[4] += 1

    def _give_up(self, item: Started, failure: JsonObject) -> None:
        self._running[item].cancel()
        self._has_given_up = True
        self._end(item, self._runner.fail(item.number, {**failure, 'isGivenUp': True}))

    def _end(self, item: Started, outcome: Outcome) -> None:
        del self._running[item]
        item.outcome = outcome
        self._ended += 1
        self._failed += outcome.failures

    def _report(self) -> None:
        first, frames = self._find_unreported(), []
        while self._unreported and (outcome := self._unreported[0].outcome):
            self._runner.forget(self._unreported.popleft().number)
            frames.append(outcome.frame)
        if frames:
            self._channel.send_frames(*frames)
            self._state.records.forget(range(first, self._find_unreported()))
            self._state.view[0] = self._find_unreported()

    def _find_unreported(self) -> int:
        return self._unreported[0].number if self._unreported else self._next

    def _record_progress(self) -> None:
        # A thread that the script has started belongs to no item, so its progress counts for all.
        item = current.get()
        for one in [item] if item else list(self._running):
            one.idle_s = 0

    def _call_in_main(self, function: Callable[[], str]) -> str:
        async def call() -> str:
            # The function reads from the channel, and can put aside frames that `_step` must handle.
            self._loop.call_soon(self._wake)
            return function()

        return asyncio.run_coroutine_threadsafe(call(), self._loop).result()

    def _wait(self) -> None:
        self._woken = self._loop.create_future()
        timer = self._loop.call_later(self._tick_s, self._wake)
        self._loop.add_reader(FD, self._wake)
        self._loop.run_until_complete(self._woken)
        self._loop.remove_reader(FD)
        timer.cancel()

    def _wake(self, *_: object) -> None:
        if not self._woken.done():
            self._woken.set_result(None)
