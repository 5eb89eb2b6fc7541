"""A call on its way to the cluster, and the receiver of its outcome."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable
from concurrent import futures
from contextlib import suppress
from typing import Any, NamedTuple, Protocol, TypeVar

from das_node._client.jobs.output import Cell, find_cell
from das_node._client.jobs.process_context import ProcessContext
from das_node._transfer.bundle import Bundle
from das_node._transfer.definitions import Encoded
from das_node._transfer.preparation import Preparation

T = TypeVar('T')


class Moment(NamedTuple):
    """The text of the project's modules and the state of the process, when `submit` or `map` was called."""

    bundle: Bundle
    process_context: ProcessContext | None
    preparation: Preparation


class Owner(Protocol):
    """Waits for calls: a future for one, a `map` for many. The threads of a pool call its methods."""

    # True if the caller no longer wants the outcomes.
    is_abandoned: bool
    # True if the owner itself limits how many of its calls are in flight.
    is_paced: bool
    # The cell of a notebook that has made the calls.
    cell: Cell

    def start(self) -> Encoded | None:
        """Returns the item of a call that has none yet, or None if it is cancelled. Raises the errors of pickling."""

    def record(self, job: str, items: range) -> None:
        """Learns that some of these items of a job are its calls."""

    def finish(self, call: Call, value: Any, error: BaseException | None) -> None:
        """Receives the outcome of a call."""

    def cancel_unsent(self, call: Call) -> bool:
        """Cancels a call that waits in the pool. Returns false if it has started before."""


class Call:
    """One call. `index` is its position in a `map`. `is_repeat` is true if a lost session may have begun it."""

    __slots__ = ('index', 'is_repeat', 'item', 'moment', 'owner')

    def __init__(self, owner: Owner, moment: Moment, item: Encoded | None = None, index: int = 0) -> None:
        self.owner = owner
        self.moment = moment
        self.item = item
        self.index = index
        self.is_repeat = False


def mark_repeats(calls: list[Call]) -> list[Call]:
    """Notes that the calls may have run, and returns them."""
    for call in calls:
        call.is_repeat = True
    return calls


def fail_all(calls: list[Call], error: BaseException) -> None:
    """Finishes calls with the same error."""
    for call in calls:
        call.owner.finish(call, None, error)


class Future(futures.Future[T]):
    """A standard future that stops the work if Ctrl-C interrupts the wait for it."""

    def __init__(self, interrupt: Callable[[], None]) -> None:
        super().__init__()
        self._interrupt = interrupt

    def exception(self, timeout: float | None = None) -> BaseException | None:
        try:
            return super().exception(timeout)
        except KeyboardInterrupt:
            self._interrupt()
            raise

    def result(self, timeout: float | None = None) -> T:
        # The call itself can raise KeyboardInterrupt too. So the wait is separate from raising its exception.
        self.exception(timeout)
        return super().result()


class Submitted:
    """The owner of a call of `submit`. It has the item, or the error of pickling, until the call is sent."""

    is_abandoned = False
    is_paced = False

    def __init__(self, future: futures.Future[Any], item: Encoded | BaseException, ends: deque[float]) -> None:
        self._future = future
        self.cell = find_cell()
        self._ends = ends
        self._unsent = [item]

    def start(self) -> Encoded | None:
        item = self._unsent.pop()
        if not self._future.set_running_or_notify_cancel():
            return None
        if isinstance(item, BaseException):
            raise item
        return item

    def record(self, job: str, items: range) -> None:
        pass

    def finish(self, call: Call, value: Any, error: BaseException | None) -> None:
        self._ends.append(time.monotonic())
        if self._unsent and not self._future.set_running_or_notify_cancel():
            return
        # After Ctrl-C, the future can be finished already.
        with suppress(futures.InvalidStateError):
            if error is None:
                self._future.set_result(value)
            else:
                self._future.set_exception(error)

    def cancel_unsent(self, call: Call) -> bool:
        return self._future.cancel() and not self._future.set_running_or_notify_cancel()
