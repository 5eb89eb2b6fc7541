"""Runs single items of several jobs at once, and reports each as soon as it has ended."""

from __future__ import annotations

import asyncio
import json
from functools import partial
from time import monotonic

from . import failures
from .channel import FD, Closed, Message, create_frame, dumps
from .item_threads import follow_threads, require_owner
from .mapping import refuse_line, text_of
from .outcomes import Outcome, to_failure
from .overlap_items import NoThread, ScriptItems, explain_no_thread, run_in_thread
from .placed_item import PlacedItem, find_placed, route_prints
from .started import choose_tick_s
from .state import current
from .tracing import use_parent

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .channel import Channel
    from .heads import PlaceHead
    from .overlap import Running
    from .script import Script
    from .state import State


class PlacedCalls(ScriptItems):
    def run(self, item: PlacedItem) -> Running | None:
        """Returns None if the item has ended already. Raises NoThread."""
        head = item.head
        number = head['from']
        line = head['line'][:-1].encode() if 'line' in head else b'%d' % (head.get('base', 0) + number)
        try:
            [item.value] = self._script.decode_items(line)
        except (ValueError, RecursionError, MemoryError) as thrown:
            return item.end(refuse_line(number, line, thrown).frame)
        # A coroutine that waits for a lock would block the one that holds it.
        item.locks.begin(self._is_async)
        if self._is_async:
            return self.loop.create_task(self._begin_and_await(item))
        self._state.view[3] = item.number + 1
        return run_in_thread(self.loop, self._threads, partial(self._wait_and_call, item))

    def _wait_and_call(self, item: PlacedItem) -> Outcome | Callable[[], Outcome]:
        return self._call(item.head['from'], item.value) if item.wait_for_start() else Outcome(b'')

    async def _begin_and_await(self, item: PlacedItem) -> Outcome | Callable[[], Outcome]:
        self._state.view[3] = item.number + 1
        if item.head.get('needsStart') and not await run_in_thread(self.loop, self._threads, item.wait_for_start):
            return Outcome(b'')
        return await self._await(item.head['from'], item.value)

    def _record(self, number: int, outcome: Outcome) -> Outcome:
        """The outcome leaves before its thread or the event loop continues."""
        if item := find_placed():
            item.end(outcome.frame)
        return outcome


class Places:
    """Exists from the first item in a place until the next ordinary part."""

    def __init__(self, channel: Channel, state: State, script: Script) -> None:
        self._channel, self._state, self._script = channel, state, script
        self._loop = script.get_loop()
        self._calls: PlacedCalls | None = None
        # Includes the items that were given up, until their code has ended.
        self._running: dict[PlacedItem, Running] = {}
        self._has_given_up = False
        self._tick_s = choose_tick_s({})
        self._checked_at = monotonic()
        self._woken = self._loop.create_future()
        route_prints(is_open=True)
        follow_threads()
        state.find_placed, state.list_running = require_owner, self._list_blocking
        state.locks.find = lambda: item.locks if (item := find_placed()) else state.locks
        state.on_progress = self._record_progress
        script.describe_part({})

    def close(self) -> None:
        state = self._state
        route_prints(is_open=False)
        del state.find_placed, state.list_running, state.locks.find
        state.on_progress = None

    def serve(self, head: PlaceHead) -> None:
        """Runs this item and those that arrive meanwhile. Returns when all have ended. Raises Closed."""
        self._tick_s, self._checked_at = choose_tick_s({}), monotonic()
        self._script.streams.begin('map', True)
        self._start(head)
        while self._running:
            if self._state.cancelled:
                raise Closed
            while frame := self._channel.poll():
                if not self._receive(*frame):
                    return self._channel.put_back(frame)
            self._wait()
            self._collect()

    def _receive(self, kind: str, payload: bytes) -> bool:
        """Returns False for an ordinary part. It arrives only when all items have sent their outcomes."""
        if kind == Message.PLACE:
            self._start(json.loads(payload))
        elif kind == Message.REPLY:
            self._channel.pass_to_thread(json.loads(payload))
        elif kind == Message.CANCEL:
            self._cancel(json.loads(payload)['id'])
        return kind != Message.BEGIN

    def _start(self, head: PlaceHead) -> None:
        item = PlacedItem(head, self._channel, self._wake)
        if self._has_given_up:
            return item.end(to_end({}))
        if self._script.is_bound:
            # The executor sends only the items of one job at a time.
            self._script.describe_part(head)
        try:
            calls = self._calls = self._calls or PlacedCalls(self._script, self._state, head['runningMax'])
        except TypeError as fault:
            return item.end(to_end({'fatal': failures.describe(fault, str(fault), with_traceback=False)}))
        self._tick_s = min(self._tick_s, choose_tick_s(head))
        calls.allow_cpu(len(self._running) + 1)
        # The task or thread of the item gets a copy of this context.
        token = current.set(item)
        try:
            with use_parent(head.get('traceparent')):
                future = calls.run(item)
        except NoThread as fault:
            future = item.end(to_end({'fatal': explain_no_thread(fault)}))
        current.reset(token)
        if future is not None:
            self._running[item] = future
            future.add_done_callback(self._wake)

    def _cancel(self, number: int) -> None:
        for item in self._running:
            if item.number == number:
                item.is_cancelled = True
                self._give_up(item, None)

    def _give_up(self, item: PlacedItem, frame: bytes | None) -> None:
        self._has_given_up = True
        item.end(frame)
        self._running[item].cancel()

    def _collect(self) -> None:
        """Forgets the items that have ended, and gives up those that have exceeded a time limit."""
        now = monotonic()
        is_due = now - self._checked_at >= self._tick_s
        for item, future in list(self._running.items()):
            if future.done():
                del self._running[item]
                if not future.cancelled() and callable(encode := future.result()):
                    token = current.set(item)
                    encode()
                    current.reset(token)
            elif is_due and item.locks.running:
                if item.is_waiting:
                    item.idle_s = 0
                if excess := item.find_excess(item.head, self._checked_at, now, self._tick_s):
                    failure = {**excess, 'isGivenUp': True}
                    self._give_up(item, to_failure(item.head['from'], failure, text_of(item.value)).frame)
        if is_due:
            self._checked_at = now
        # The executor stops the worker only if this loop no longer runs.
        self._state.view[4] += 1

    def _record_progress(self) -> None:
        item = current.get()
        for one in [item] if item else list(self._running):
            one.idle_s = 0

    def _list_blocking(self) -> list[PlacedItem]:
        """The executor knows which items run, and asks only which one blocks the event loop."""
        task = asyncio.current_task(self._loop)
        return [item for item, future in list(self._running.items()) if future is task]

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


def to_end(end: JsonObject) -> bytes:
    return create_frame(Message.ENDED, dumps(end))
