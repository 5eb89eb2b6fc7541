"""Decides when the intents are flushed."""

from __future__ import annotations

import json
import signal
import sys
import threading
from queue import Empty, SimpleQueue
from time import monotonic

from .intents import Intent, flush

INTERVAL_S = 30
# The client of a job flushes its own small files at the end. It must not wait behind a whole file system (seconds).
AFTER_JOB_S = 1
TERMINATED, CLOSED = 'terminated', 'closed'


class Schedule:
    def __init__(self) -> None:
        self.due_at = monotonic() + INTERVAL_S
        self.is_closed = False
        self._is_terminated = False
        self._intents: dict[str, Intent] = {}

    def handle(self, event: str) -> None:
        """`event`: a line of the input, TERMINATED or CLOSED."""
        if event == CLOSED:
            self.is_closed = True
            for intent in self._intents.values():
                intent.running = None
        elif event == TERMINATED:
            self._is_terminated = True
        elif message := json.loads(event):
            path = message['intent']
            self._intents.setdefault(path, Intent(path)).running = message.get('running')
        else:
            self.due_at = min(self.due_at, monotonic() + AFTER_JOB_S)
        # In a shutdown, SIGKILL can follow at any time.
        if self.is_closed or self._is_terminated:
            self.due_at = monotonic()

    def flush(self) -> None:
        flush(self._intents.values())
        self._intents = {path: intent for path, intent in self._intents.items() if intent.running}
        self.due_at = monotonic() + INTERVAL_S


def read_input(events: SimpleQueue[str]) -> None:
    """Runs in a thread, so that the pipe does not fill during a long flush. A killed writer can cut its last line."""
    try:
        for line in sys.stdin:
            if line.endswith('\n'):
                events.put(line)
    finally:
        events.put(CLOSED)


def wait_for_sigterm(events: SimpleQueue[str]) -> None:
    while signal.sigwait([signal.SIGTERM]):
        events.put(TERMINATED)


def serve() -> None:
    """Returns after the end of the input. SIGTERM must be blocked."""
    events: SimpleQueue[str] = SimpleQueue()
    for source in (read_input, wait_for_sigterm):
        threading.Thread(target=source, args=(events,), daemon=True).start()
    schedule = Schedule()
    while True:
        try:
            schedule.handle(events.get(timeout=max(0, schedule.due_at - monotonic())))
        except Empty:
            schedule.flush()
            if schedule.is_closed:
                return
