"""A pool has a queue of calls, and a thread that sends them to sessions."""

from __future__ import annotations

import threading
import time
from bisect import bisect
from collections import deque
from collections.abc import Callable
from concurrent.futures import CancelledError
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import Any

from das_node._client import lifetime
from das_node._client.api.connection import retry_until, retry_while
from das_node._client.lifetime import reset_now_and_after_fork
from das_node._transfer.definitions import Encoded
from das_node.errors import NotReachable, warn

from .calls import Call, Future, Submitted, fail_all
from .chunks import PROBE_PATIENCE, is_block
from .launcher import Launcher
from .pickling import OBJECTS_MAX, encode_call, encode_function, inline_pickle, name_unsent
from .queues import take_next
from .sessions import Sessions

# A request has at most 1 MiB, and its URL names the objects. These limits leave room for the call that exceeds them.
BATCH_CHARS = 768 * 1024
IN_FLIGHT_CHARS = 4 * 1024 * 1024
# A call that was sent cannot be cancelled. So beyond those for its workers, a pool sends only a multiple of the calls
# that have ended in this time (s). A part of the cluster takes as long, and the calls of the next must wait there.
RECENT_TIME = 0.2
RECENT_FACTOR = 3


class Pool:
    """Runs calls in the sessions of one launcher. Its thread exists only while it has calls or a session."""

    def __init__(self, launcher: Launcher) -> None:
        self.launcher = launcher
        # Replaces the limit of the launcher for the calls in flight.
        self.in_flight_max: int | None = None
        self._is_closed = False
        reset_now_and_after_fork(self)
        lifetime.all_pools.add(self)

    def _reset(self) -> None:
        self._lock = threading.RLock()
        self._queue: deque[Call] = deque()
        self._sessions = Sessions(self.launcher, self._notice_change)
        self._thread: threading.Thread | None = None
        self._wakeups: SimpleQueue[None] = SimpleQueue()
        # The calls that have left the queue, but are not in a session yet.
        self._batch: list[Call] = []
        # True if the queue may have blocks of calls that are not divided into chunks yet.
        self._has_blocks = False
        # When the latest calls of `submit` have ended.
        self._ends: deque[float] = deque(maxlen=2048)

    def submit(
        self, fn: Callable[..., Any], args: tuple[Any, ...], kwargs: dict[str, Any], since: float | None = None
    ) -> Future[Any]:
        """Adds a call. With `since` (`time.monotonic`), the caller promises that no array has changed since then."""
        objects, since = self.launcher.objects, time.monotonic() if since is None else since
        moment = self.launcher.capture()
        item: Encoded | BaseException
        try:
            with retry_until(None):
                function = encode_function(fn, objects, since)
                item = encode_call(function, args, kwargs, objects, since, self.launcher.may_share)
        except (Exception, SystemExit) as error:
            item = name_unsent(error, f'the call of {getattr(fn, "__name__", "a function")}', (*args, *kwargs.values()))
        future: Future[Any] = Future(self.abort)
        self.add([Call(Submitted(future, item, self._ends), moment)])
        return future

    def add(self, calls: list[Call]) -> None:
        """Queues calls. Raises `RuntimeError` if the pool is closed."""
        self.launcher.note_trace()
        with self._lock:
            if self._is_closed or lifetime.is_exiting:
                raise RuntimeError(f'cannot schedule new futures after {"interpreter " * lifetime.is_exiting}shutdown')
            self._queue += calls
            self._has_blocks |= any(map(is_block, calls[:1]))
            self._start_thread()

    def _start_thread(self) -> None:
        with self._lock:
            if self._thread is None and self._queue:
                self._thread = threading.Thread(target=self._run, name='das-calls', daemon=True)
                self._thread.start()
        self._wake()

    def drop_abandoned(self) -> None:
        """Stops the calls whose owner has given up. Takes no lock, so a finalizer may call it."""
        self._sessions.has_abandoned = True
        self._wakeups.put(None)

    def close(self) -> None:
        """Accepts no further calls, and ends the sessions after the last outcome. A finalizer may call it."""
        self._is_closed = True
        self._wakeups.put(None)

    def cancel_queued(self) -> None:
        """Cancels the calls that have not been sent. The first call of a pool counts as started, as with an idle worker."""
        self._divide_blocks()
        calls = self._take_queued()
        started = 0 if self._sessions.all or self._batch else 1
        self._queue += calls[:started] + [call for call in calls[started:] if not call.owner.cancel_unsent(call)]
        # The thread ends if it sees the queue while it is empty.
        self._start_thread()
        sent = self._batch + [call for session in list(self._sessions.all) for call in session.calls.copy().values()]
        if sum(call.owner.is_paced and not call.owner.is_abandoned for call in sent) > self._count_in_flight_max():
            warn(
                'cancel_futures does not stop the calls of a map, because they are sent at once. Use map(buffersize=…)'
            )

    def abort(self) -> None:
        """Cancels all calls and stops those that run. The pool accepts new calls afterwards."""
        calls = [call for call in self._take_queued() if not call.owner.cancel_unsent(call)] + self._batch
        for call in calls:
            call.owner.is_abandoned = True
        for session in list(self._sessions.all):
            session.has_orphans |= bool(session.calls)
            calls += session.take()
            if session.has_orphans or self._is_closed:
                session.close()
        fail_all(list(dict.fromkeys(calls)), CancelledError())
        self.drop_abandoned()

    def join(self) -> None:
        """Waits until a closed pool has ended. Ctrl-C stops its calls."""
        with self._lock:
            thread = self._thread
        # A callback of a future runs in one of these threads, and would wait for itself.
        if thread is None or threading.current_thread().name in ('das-calls', 'das-results'):
            return
        try:
            thread.join()
        except KeyboardInterrupt:
            self.abort()
            raise

    def _wake(self) -> None:
        if self._wakeups.empty():
            self._wakeups.put(None)

    def _take_queued(self) -> list[Call]:
        with self._lock:
            calls = list(self._queue)
            self._queue.clear()
        return calls

    def _run(self) -> None:
        while True:
            self._divide_blocks()
            if self._sessions.count_room():
                with retry_while(self._is_batch_wanted):
                    self._send_batch()
            if self._sessions.end_unneeded(lambda: bool(self._queue) or not self._is_closed, self.put_back):
                self._wake()
            with self._lock:
                if not self._queue and not self._sessions.all:
                    self._thread = None
                    return
            with suppress(Empty):
                take_next(self._wakeups, PROBE_PATIENCE / 4 if self._has_blocks else None)

    def _divide_blocks(self) -> None:
        with self._lock:
            if self._has_blocks:
                calls = self._take_queued()
                self._queue += (
                    one for call in calls for one in (call.owner.divide(call) if is_block(call) else [call])
                )
                self._has_blocks = any(map(is_block, self._queue))

    def _is_batch_wanted(self) -> bool:
        return any(not call.owner.is_abandoned for call in self._batch)

    def put_back(self, calls: list[Call]) -> None:
        """Queues calls before all others, also in a closed pool. Only the threads of the pool may call it."""
        with self._lock:
            self._queue.extendleft(reversed(calls))

    def _send_batch(self) -> None:
        try:
            self._fill_batch()
            if self._batch:
                self._sessions.send(self._batch, self.put_back)
        except BaseException as error:
            is_final = isinstance(error, NotReachable) and self._is_batch_wanted()
            fail_all(self._batch + (self._take_queued() if is_final else []), error)
            self._wake()
        self._batch = []

    def _fill_batch(self) -> None:
        """Starts the queued calls that fit into one session, one request, and the limits for calls in flight."""
        chars, objects, room = 0, set[str](), None
        for _ in range(len(self._queue)):
            with self._lock:
                if not self._queue or is_block(self._queue[0]):
                    return
                if self._batch and self._queue[0].moment is not self._batch[0].moment:
                    break
                if not self._queue[0].owner.is_paced:
                    room = room or self._measure_room()
                    if len(self._batch) >= room[0] or chars >= room[1]:
                        return
                call = self._queue.popleft()
                self._batch.append(call)
            if (call.item is None or call.owner.is_abandoned) and not _start(call):
                self._batch.pop()
            elif call.item:
                call.item = call.item if self.launcher.objects.shared else inline_pickle(call.item)
                chars += len(call.item.text) + 4
                objects.update(call.item.objects)
            if chars >= BATCH_CHARS or len(objects) >= OBJECTS_MAX:
                break
        if self._queue:
            self._wake()

    def _measure_room(self) -> tuple[int, int]:
        """Returns how many further calls, and characters of items, may be in flight."""
        # While the first call opens a session, the others can still be cancelled.
        sessions = self._sessions.all
        calls_max = (self.in_flight_max or self._count_in_flight_max()) if sessions else 1
        room = calls_max - sum(len(session.calls) for session in sessions)
        items = (call.item for session in sessions for call in session.calls.copy().values())
        return room, room > 0 and IN_FLIGHT_CHARS - sum(len(item.text) for item in items if item)

    def _count_in_flight_max(self) -> int:
        ends = list(self._ends)
        recent = len(ends) - bisect(ends, time.monotonic() - RECENT_TIME)
        launcher = self.launcher
        at_once = launcher.max_workers or launcher.slots * (launcher.keywords.get('items_per_slot') or 1)
        # One end for each worker does not show that the calls are short.
        short = max(recent - at_once, 0)
        # As in `ProcessPoolExecutor`, each worker has one call and finds the next one waiting.
        return 2 * at_once + 1 + RECENT_FACTOR * short

    def _notice_change(self) -> None:
        """Wakes the thread after outcomes have arrived, unless it has nothing to do."""
        if self._queue or self._is_closed or not self._sessions.is_steady:
            self._wake()


def _start(call: Call) -> bool:
    """Gives a call its item. Returns false if the call is cancelled, or has failed because it cannot be pickled."""
    try:
        call.item = None if call.owner.is_abandoned else call.owner.start()
    except NotReachable:
        raise
    except BaseException as error:
        call.owner.finish(call, None, error)
        return False
    return call.item is not None
