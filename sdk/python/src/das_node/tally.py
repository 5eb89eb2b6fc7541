"""The owner of the calls of one `map`. It counts their outcomes and passes them to the thread that reads them."""

from __future__ import annotations

import threading
import time
from concurrent.futures import CancelledError
from queue import SimpleQueue
from typing import Any, Optional

from .calls import Call
from .output import find_cell
from .tracebacks import name_item

# The position of a call, its result, and its exception.
Outcome = tuple[int, Any, Optional[BaseException]]


class Tally:
    """Separate from `Results`, so that calls in flight do not keep an abandoned iterator alive."""

    is_paced = True

    def __init__(self, total: int | None, bar: Any) -> None:
        self.is_abandoned = False
        self.cell = find_cell()
        self.total = total
        self.done = 0
        self.failed = 0
        # None wakes the reader after a cancellation.
        self.outcomes: SimpleQueue[Outcome | None] = SimpleQueue()
        # The numbers of its items in each job.
        self.items: dict[str, range] = {}
        # Set when the first job is known, or when there will be none.
        self.is_placed = threading.Event()
        self._bar = bar
        self._lock = threading.Lock()
        self._began = time.monotonic()
        self._ended: float | None = None

    @property
    def rate(self) -> float:
        """Finished calls per second."""
        return self.done / max((self._ended or time.monotonic()) - self._began, 1e-6)

    def start(self) -> None:
        """The calls of a `map` have their items from the beginning."""

    def record(self, job: str, items: range) -> None:
        self.items[job] = range(self.items.get(job, items).start, items.stop)
        self.is_placed.set()

    def finish(self, call: Call, value: Any, error: BaseException | None) -> None:
        if error is not None:
            name_item(error, call.index)
        with self._lock:
            self.done += 1
            self.failed += error is not None
            if self._bar is not None:
                self._bar.update()
        if self.done == self.total:
            self.end()
        self.outcomes.put((call.index, value, error))

    def cancel_unsent(self, call: Call) -> bool:
        self.finish(call, None, CancelledError())
        return True

    def end(self) -> None:
        """Stops the clock and the progress bar."""
        self._ended = self._ended or time.monotonic()
        self.is_placed.set()
        if self._bar is not None:
            self._bar.close()
