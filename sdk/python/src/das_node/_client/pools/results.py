"""The iterator that `map` returns."""

from __future__ import annotations

import re
import threading
import time
import warnings
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import CancelledError, TimeoutError
from html import escape
from queue import Empty
from typing import TypeVar

from das_node._client.api.connection import retry_until
from das_node.errors import Refused, publish

from .feeder import Feeder
from .queues import take_next
from .tally import Outcome

T = TypeVar('T')

LOG_LINE = re.compile(r'\[\S+ items? (\d+)(?:-(\d+))?\]')


@publish
class Results(Iterator[T]):
    """The results of `map`. The remaining calls are cancelled if the iteration raises, or is given up."""

    def __init__(
        self,
        feeder: Feeder,
        *,
        ordered: bool = True,
        raises: bool = True,
        timeout: float | None = None,
        on_end: Callable[[], object],
    ) -> None:
        self._feeder = feeder
        self._tally = feeder.tally
        self._ordered = ordered
        self._raises = raises
        self._deadline = None if timeout is None else time.monotonic() + timeout
        self._on_end = [on_end]
        self._lock = threading.Lock()
        self._early: dict[int, Outcome] = {}
        # The results that are next. `_read` counts them already.
        self._ready: deque[T] = deque()
        self._read = 0
        self._is_over = False
        try:
            self._feed()
        except BaseException:
            self.cancel()
            raise

    @property
    def job(self) -> str:
        """The ID of the job that runs the calls, for commands such as `das logs`. Empty if no call was sent."""
        self._tally.is_placed.wait()
        return next(reversed(self._tally.items), '')

    @property
    def done(self) -> int:
        """The number of calls that have ended, with a result or with an exception."""
        return self._tally.done

    @property
    def failed(self) -> int:
        """The number of calls that have ended with an exception."""
        return self._tally.failed

    @property
    def total(self) -> int | None:
        """The number of calls. None while the end of an iterable is unknown."""
        return self._tally.total

    def __next__(self) -> T:
        while True:
            # The lock would take longer than a short call.
            try:
                return self._ready.popleft()
            except IndexError:
                pass
            self._wait()

    def _wait(self) -> None:
        with self._lock:
            if self._ready:
                return
            if self._is_over:
                raise StopIteration
            try:
                _, values, error = self._take()
                if error is not None and self._raises:
                    # A StopIteration of the function would look like the end of the results.
                    if isinstance(error, StopIteration):
                        raise RuntimeError('a call raised StopIteration') from error
                    raise error
            except BaseException:
                self._is_over = True
                self.cancel()
                raise
            self._ready += values

    def _take(self) -> Outcome:
        feeder = self._feeder
        while not self._tally.is_abandoned:
            if feeder.is_hungry():
                self._feed()
            if feeder.is_exhausted and self._read == feeder.count:
                raise feeder.error or StopIteration
            outcome = self._early.pop(self._read, None) or self._receive()
            if outcome and self._ordered and outcome[0] != self._read:
                self._early[outcome[0]] = outcome
            elif outcome:
                self._read += len(outcome[1])
                feeder.release(outcome[0], len(outcome[1]))
                return outcome
        raise CancelledError

    def _feed(self) -> None:
        with retry_until(self._deadline):
            self._feeder.feed()

    def _receive(self) -> Outcome | None:
        try:
            return take_next(self._tally.outcomes, self._deadline and max(self._deadline - time.monotonic(), 0))
        except Empty:
            raise TimeoutError(f'{self.done} of {self.total or self._feeder.count} calls ended in time') from None

    def cancel(self) -> None:
        """Stops the calls that have not ended. Reading a further result raises `CancelledError`."""
        self._tally.is_abandoned = True
        self._ready.clear()
        self._tally.outcomes.put(None)
        if self._tally.done < self._feeder.count:
            self._feeder.pool.drop_abandoned()
        self._tally.end()
        if self._on_end:
            self._on_end.pop()()

    def close(self) -> None:
        """Like `cancel`, but ends the iteration without an error, as `close` of a generator does."""
        self._is_over = True
        self.cancel()

    def __del__(self) -> None:
        # As in the standard library, the calls still run if the caller has not begun to read their results.
        if self._read or self._tally.done == self._tally.total:
            self.cancel()
        elif not self._tally.is_abandoned and not self._feeder.is_exhausted and self._feeder.count != self.total:
            message = f'map made only {self._feeder.count} calls, because its results were not read; use list(…)'
            warnings.warn(message, RuntimeWarning, stacklevel=2)

    def logs(self) -> str:
        """Returns what the calls have printed, as lines `[node items] text`."""
        lines = []
        for job, items in list(self._tally.items.items()):
            # The job can also have run the calls of an earlier or a later `map`. The lines count items from 1.
            for line in self._read_log(job).splitlines(True):
                source = LOG_LINE.match(line)
                if source is None or (int(source[1]) <= items.stop and int(source[2] or source[1]) > items.start):
                    lines.append(line)
        return ''.join(lines)

    def _read_log(self, job: str) -> str:
        try:
            return self._feeder.pool.launcher.connection.request('GET', f'/v1/jobs/{job}/logs').decode(errors='replace')
        except Refused as error:
            if error.code != 'JOB_NOT_FOUND':
                raise
            # The cluster soon deletes a session that has printed nothing.
            return ''

    def __repr__(self) -> str:
        total = '?' if self.total is None else f'{self.total:,}'
        return f'<Results: {self.done:,} of {total} done, {self.failed:,} failed, {self._tally.rate:,.1f}/s>'

    def _repr_html_(self) -> str:
        rows = {
            'done': f'{self.done:,}',
            'failed': f'{self.failed:,}',
            'remaining': 'unknown' if self.total is None else f'{self.total - self.done:,}',
            'rate': f'{self._tally.rate:,.1f} calls/s',
            'nodes': ', '.join(node['name'] for node in self._feeder.pool.launcher.connection.list_nodes()),
        }
        return format_table(' '.join(['Results', *self._tally.items]), rows)


def format_table(title: str, rows: Mapping[str, object]) -> str:
    """Returns an HTML table in which all text is escaped."""
    cells = ''.join(f'<tr><th>{escape(name)}</th><td>{escape(str(value))}</td></tr>' for name, value in rows.items())
    return f'<table><caption>{escape(title)}</caption>{cells}</table>'
