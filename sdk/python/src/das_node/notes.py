"""Turns the notes of jobs into warnings, such as the note that a node cannot take part."""

from __future__ import annotations

import json
import re
import threading
import warnings
from collections.abc import Callable, Iterable
from contextlib import suppress
from weakref import WeakKeyDictionary

from .connection import NETWORK_ERRORS, Connection
from .errors import DasError, DasWarning
from .models import JobView

# Pause between two requests for the notes of a job that runs (s).
NOTES_PAUSE = 2.0

_shown: WeakKeyDictionary[Connection, set[str]] = WeakKeyDictionary()


def escape_controls(text: str) -> str:
    """A node chooses the text of a note, and a terminal would interpret its control characters."""
    return re.sub(r'[\x00-\x08\x0b-\x1f\x7f-\x9f]', lambda found: f'\\u{ord(found[0]):04x}', text)


def show_notes(connection: Connection, notes: Iterable[str]) -> None:
    """Warns of each note that is new for the connection."""
    shown = _shown.setdefault(connection, set())
    for note in notes:
        if note not in shown:
            shown.add(note)
            # No line of the caller has caused the note, so the warning has no position in the source.
            warnings.warn_explicit(escape_controls(note), DasWarning, 'das_node', 0)


class Notes:
    """The notes of one job. All jobs of a connection together show each text once."""

    def __init__(self, connection: Connection, view: JobView) -> None:
        self._connection = connection
        self._job = view['id']
        self._of_submission = view.get('notes', [])
        self._last_event = '0'

    def show_submitted(self) -> None:
        """Warns of the notes about the submission."""
        show_notes(self._connection, self._of_submission)

    def show_new(self) -> None:
        """Warns of the notes that have arrived. After a failed request, the next call gets them."""
        path, headers = f'/v1/jobs/{self._job}/events?follow=0', {'Last-Event-ID': self._last_event}
        stream = b''
        with suppress(DasError, *NETWORK_ERRORS):
            stream = self._connection.repeat(
                lambda url: self._connection.request_once(url, 'GET', path, (), headers), patience=0, may_start=False
            )
        fields = [line.partition(b': ') for line in stream.split(b'\n')]
        self._last_event = next((value.decode() for name, _, value in fields[::-1] if name == b'id'), self._last_event)
        events = [json.loads(value) for name, _, value in fields if name == b'data']
        show_notes(self._connection, (event['message'] for event in events if event.get('event') == 'note'))


class NoteWatcher:
    """Shows the notes of a session. It has its own thread, because a filter can turn a warning into an exception."""

    def __init__(self, notes: Notes, is_active: Callable[[], bool]) -> None:
        self._notes = notes
        self._is_active = is_active
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._watch, name='das-notes', daemon=True)
        self._thread.start()

    def stop(self, patience: float) -> None:
        """Waits up to `patience` seconds for the last notes. The cluster deletes them with the session."""
        self._stopped.set()
        self._thread.join(patience)

    def _watch(self) -> None:
        self._notes.show_submitted()
        while not self._stopped.wait(NOTES_PAUSE):
            if self._is_active():
                self._notes.show_new()
        self._notes.show_new()
