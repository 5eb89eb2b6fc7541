"""The owner of the calls of one `map`. It counts their outcomes and passes them to the thread that reads them."""

from __future__ import annotations

import sys
import threading
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import CancelledError
from importlib.util import find_spec
from queue import SimpleQueue
from typing import Any, Optional

from das_node._client.jobs.output import find_cell

from .calls import Call
from .outcomes import name_item

# The position of a call, with the results from there on, or with its exception, which then also is its only result.
Outcome = tuple[int, Sequence[Any], Optional[BaseException]]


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
        self.finish_many(call.index, [value], {} if error is None else {0: error})

    def finish_many(self, first: int, values: Sequence[Any], errors: Mapping[int, BaseException]) -> None:
        """Receives the outcomes of the calls from `first` on. `errors` has positions in `values`, in ascending order."""
        with self._lock:
            self.done += len(values)
            self.failed += len(errors)
            if self._bar is not None:
                self._bar.update(len(values))
        if self.done == self.total:
            self.end()
        start = 0
        for end in (*errors, len(values)):
            if start < end:
                self.outcomes.put((first + start, values[start:end], None))
            if (error := errors.get(end)) is not None:
                name_item(error, first + end)
                self.outcomes.put((first + end, [error], error))
            start = end + 1

    def cancel_unsent(self, call: Call) -> bool:
        self.finish(call, None, CancelledError())
        return True

    def end(self) -> None:
        """Stops the clock and the progress bar."""
        self._ended = self._ended or time.monotonic()
        self.is_placed.set()
        if self._bar is not None:
            self._bar.close()


def create_bar(wanted: bool | None, name: str, total: int | None) -> Any:
    """Returns a progress bar or None. By default, there is one if tqdm is installed and a person can see it."""
    is_notebook = 'ipykernel' in sys.modules
    if wanted is None:
        wanted = (is_notebook or (sys.stderr is not None and sys.stderr.isatty())) and find_spec('tqdm') is not None
    if not wanted:
        return None
    if find_spec('tqdm') is None:
        raise ModuleNotFoundError('progress=True needs tqdm: pip install "das-node[progress]"', name='tqdm')
    # Without ipywidgets, the automatic choice prints a warning.
    if is_notebook and find_spec('ipywidgets'):
        from tqdm.auto import tqdm as widget

        return widget(desc=name, total=total, unit=' calls')
    from tqdm import tqdm

    return tqdm(desc=name, total=total, unit=' calls')
