"""Follows the events of a session: the output of its calls, and the notes of the cluster."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable

from das_node._client.api.connection import Connection
from das_node._client.api.models import JobView
from das_node.errors import DasWarning

from .notes import Notes
from .output import CellStream, Printer

# Pause between two requests for the events while calls run (s).
WATCH_PAUSE = 0.5
# Outcomes that report no output wait for the events at most once in this time (s).
QUIET_PAUSE = 0.25


class Watcher:
    """A thread shows the events while calls run. The thread that delivers outcomes first shows the output before them.

    A node stores the log of calls before their outcomes. But a request for each outcome would double the time of a call.
    """

    def __init__(self, connection: Connection, view: JobView, is_active: Callable[[], bool]) -> None:
        self.printer = Printer()
        # Number of calls whose outcome is an exception. For the cluster, these are ordinary results.
        self.raised = 0
        self._connection = connection
        self._job = view['id']
        self._notes = Notes(connection, view)
        self._is_active = is_active
        self._lock = threading.RLock()
        self._reported = 0
        self._has_printed = False
        self._is_current = False
        self._caught_up_at = -math.inf
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._watch, name='das-events', daemon=True)
        self._thread.start()

    def begin_outcomes(self, is_last: bool) -> None:
        """Precedes a batch of outcomes. They do not report the output of C code and child processes, so this guesses."""
        self._is_current = False
        if self._has_printed or (is_last and time.monotonic() - self._caught_up_at >= QUIET_PAUSE):
            self.catch_up()

    def catch_up(self) -> None:
        """Shows all that the calls of the current batch have printed."""
        if not self._is_current:
            with self._lock:
                self._has_printed = False
                self._show_new()
            self._is_current, self._caught_up_at = True, time.monotonic()

    def stop(self, patience: float) -> None:
        """Waits up to `patience` seconds for the last events."""
        self._stopped.set()
        self._thread.join(patience)

    def _watch(self) -> None:
        run_without_raising(self._notes.show_submitted)
        while not self._stopped.wait(WATCH_PAUSE):
            if self._is_active():
                self._show_new()
            self._report_raised()
        self._show_new()
        self._report_raised()

    def _show_new(self) -> None:
        with self._lock:
            events = self._notes.fetch(with_logs=True)
            for event in events:
                if event['event'] == 'log':
                    self._has_printed = True
                    self.printer.show(event)
            run_without_raising(lambda: self._notes.show(events))

    def _report_raised(self) -> None:
        """Makes lists of jobs count these calls as failed. After a failed request, the next call repeats it."""
        raised = self.raised
        path = f'/v1/jobs/{self._job}/lease?rejected={raised}'
        if raised > self._reported and self._connection.try_request('PUT', path) is not None:
            self._reported = raised


def run_without_raising(show: Callable[[], None]) -> None:
    """A filter can turn a note into an exception. No call has caused it, so it is printed instead."""
    try:
        show()
    except DasWarning as note:
        CellStream('stderr', None).write(f'DasWarning: {note}\n')
