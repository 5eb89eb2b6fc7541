"""The iterator that a `map` with a name returns. It has no thread, because its jobs need nothing from the caller."""

from __future__ import annotations

import sys
import time
from collections.abc import Generator, Iterator
from concurrent.futures import CancelledError, TimeoutError
from contextlib import closing
from typing import Any, TypeVar, cast

from das_node._client.api.connection import retry_until
from das_node._client.api.models import to_error
from das_node._client.jobs.output import find_cell
from das_node._client.jobs.watcher import Watcher
from das_node.errors import NotReachable, SessionLost, publish

from .durable import DurableMap, Source
from .outcomes import decode_outcome, follow_outcomes, is_result
from .tally import create_bar

T = TypeVar('T')

# Time for which the last output of a job is awaited (s).
WATCHER_PATIENCE = 1.0

# The position of a call, and the line with its outcome.
Arrival = tuple[int, dict[str, Any]]


@publish
class DurableResults(Iterator[T]):
    """The results of a `map` with a name. Only `cancel` stops its calls: an exception, a timeout and Ctrl-C do not.

    Attributes:
        total: The number of calls.
        reused: The number of results that come from jobs that had ended before this map.
    """

    def __init__(
        self, calls: DurableMap, *, ordered: bool, raises: bool, deadline: float | None, progress: bool | None
    ) -> None:
        self._calls = calls
        self._raises = raises
        self._deadline = deadline
        self._is_cancelled = False
        self._cell = find_cell()
        stored, sources = calls.start()
        self.total, self.reused = len(calls.keys), len(stored)
        self._done = self.reused
        # The log records of these calls belong to an earlier run.
        self._stored = set(stored)
        if stored:
            note = f'{len(stored):,} of {self.total:,} results of {calls.name!r} are from an earlier run'
            print(f'das: {note}. If data files or packages have changed, use a new name', file=sys.stderr)
        arrivals = self._receive(stored, sources, progress)
        self._arrivals = _sort(arrivals) if ordered else arrivals

    @property
    def jobs(self) -> list[str]:
        """The IDs of the jobs that have the results, for commands such as `das logs` and `das job delete`."""
        return [job.id for job in self._calls.jobs]

    def __next__(self) -> T:
        if self._is_cancelled:
            raise CancelledError
        with retry_until(self._deadline):
            try:
                index, line = next(self._arrivals)
            except NotReachable:
                self._check_deadline()
                raise
            objects = self._calls.launcher.objects
            value, error = (
                decode_outcome(line['value'], objects, self._cell, logs=index not in self._stored)
                if 'value' in line
                else (None, to_error(line['error']))
            )
        if error is not None and self._raises:
            self._arrivals.close()
            # A StopIteration of the function would look like the end of the results.
            if isinstance(error, StopIteration):
                raise RuntimeError('a call raised StopIteration') from error
            raise error
        return cast(T, value if error is None else error)

    def cancel(self) -> None:
        """Stops the calls that have not ended. The results of the others stay stored."""
        self._is_cancelled = True
        for job in self._calls.jobs:
            job.cancel()

    def __repr__(self) -> str:
        return f'<DurableResults: {self.total:,} calls, {self.reused:,} reused, jobs {", ".join(self.jobs)}>'

    def _receive(
        self, stored: dict[int, dict[str, Any]], sources: list[Source], progress: bool | None
    ) -> Generator[Arrival, None, None]:
        bar = create_bar(progress, self._calls.name, self.total)
        try:
            if bar is not None:
                bar.update(len(stored))
            yield from ((index, stored.pop(index)) for index in sorted(stored))
            for source in sources:
                for arrival in self._follow(source):
                    self._done += 1
                    if bar is not None:
                        bar.update()
                    yield arrival
                # These calls have failed in the job of an earlier map, so they are missing.
                if source.indexes:
                    sources.append(self._calls.submit(list(source.indexes.values())))
        finally:
            if bar is not None:
                bar.close()

    def _follow(self, source: Source) -> Iterator[Arrival]:
        job, indexes, is_own = source
        watcher = Watcher(self._calls.launcher.connection, job._view, lambda: True)
        watcher.printer.place(0, [self._cell])
        try:
            with closing(follow_outcomes(self._calls.launcher.connection, job.id)) as lines:
                for line in lines:
                    if line.get('item') in indexes and (is_own or is_result(line)):
                        watcher.raised += 'value' in line and not is_result(line)
                        yield indexes.pop(line['item']), line
                    elif 'end' in line:
                        self._check_end(source, line['end'])
                    elif indexes:
                        self._check_deadline()
                    elif not is_own:
                        return
        finally:
            watcher.stop(WATCHER_PATIENCE)

    def _check_end(self, source: Source, end: dict[str, Any]) -> None:
        # This also erases the variables of a job in place.
        state = source.job.state
        if source.indexes and (source.is_own or state == 'cancelled'):
            failure = end.get('error') or {'code': 'JOB_ENDED', 'message': state}
            raise to_error(cast(Any, failure), SessionLost, f'the job {source.job.id} ended before the call: ')

    def _check_deadline(self) -> None:
        if self._deadline is not None and time.monotonic() >= self._deadline:
            raise TimeoutError(f'{self._done} of {self.total} calls ended in time; the others continue')


def _sort(arrivals: Generator[Arrival, None, None]) -> Generator[Arrival, None, None]:
    early: dict[int, dict[str, Any]] = {}
    position = 0
    with closing(arrivals):
        for index, line in arrivals:
            early[index] = line
            while position in early:
                yield position, early.pop(position)
                position += 1
