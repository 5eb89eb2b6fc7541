"""Turns the notes of jobs into warnings, such as the note that a node cannot take part."""

from __future__ import annotations

import json
import re
import shlex
import time
import warnings
from collections.abc import Iterable, Mapping, Sequence
from typing import Any
from weakref import WeakKeyDictionary

from das_node._client.api.connection import Connection
from das_node._client.api.models import JobView
from das_node.errors import DasWarning

from .keywords import FIELDS, Options

# Pause between two requests for the notes of a job that runs (s).
NOTES_PAUSE = 2.0
# Time for which a job may wait without a warning (s).
WAIT_SILENT_MAX = 3.0
# The reasons to wait that follow from the job itself.
OWN_WAITS = ('concurrency', 'rate', 'retry', 'input', 'steps')
# This note answers the client's own request to stop a job.
CONFIRMATION = 'stop confirmed:'
# A command line, or a flag with the word that may be its value. A name follows the flags --limit and --set.
FLAG = re.compile(r'`[^`]*`|\bdas [a-z]+ [^,;)]*|(?<![\w-])--(no-)?(?:limit |set )?([a-z][a-z-]*)([ =][^\s,;)]+)?')
# The line with which `das` permits paths. Its words are quoted for a shell.
INCLUDES = re.compile(r' this before your command:\n  (--include .*)')

_shown: WeakKeyDictionary[object, set[str]] = WeakKeyDictionary()


def escape_controls(text: str) -> str:
    """A node chooses the text of a note, and a terminal would interpret its control characters."""
    return re.sub(r'[\x00-\x08\x0b-\x1f\x7f-\x9f]', lambda found: f'\\u{ord(found[0]):04x}', text)


def name_keywords(text: str) -> str:
    """Replaces each flag of the command line by the keyword for the same option. Whole commands remain."""
    if line := INCLUDES.search(text):
        return f'{text[: line.start()]} include={shlex.split(line[1])[1::2]}'
    # No keyword keeps output files.
    return FLAG.sub(_name_keyword, text.replace('run it with --output-dir DIR', 'return their contents'))


def _name_keyword(flag: re.Match[str]) -> str:
    name, word = (flag[2] or '').replace('-', '_'), flag[3] or ''
    name = {'progress_timeout': 'call_timeout', 'timeout': 'max_time', 'jobs': 'max_workers'}.get(name, name)
    if name not in FIELDS and name not in Options.__annotations__:
        return flag[0]
    unit = FIELDS[name][1] if name in FIELDS else {'sandbox': 'switch', 'include': 'paths'}.get(name)
    if word.startswith('='):
        return f'{name}={word == "=on" if unit == "toggle" else word[1:]}'
    if unit in ('switch', 'toggle'):
        return f'{name}={not flag[1]}{word}'
    return f'{name}={[word[1:]]}' if word and unit in ('paths', 'variables') else f'{name}={word}'


def show_notes(source: object, notes: Iterable[str]) -> None:
    """Warns of each note that is new for its source, such as a connection."""
    shown = _shown.setdefault(source, set())
    for note in notes:
        if note not in shown and not note.startswith(CONFIRMATION):
            shown.add(note)
            # No line of the caller has caused the note, so the warning has no position in the source.
            warnings.warn_explicit(escape_controls(name_keywords(note)), DasWarning, 'das_node', 0)


class Notes:
    """The notes of one job. All jobs of a connection together show each text once."""

    def __init__(self, connection: Connection, view: JobView) -> None:
        self._connection = connection
        self._job = view['id']
        self._of_submission = view.get('notes', [])
        self._last_event = '0'
        # Why the job waits, and since when.
        self._wait: tuple[str, float] | None = None

    def show_submitted(self) -> None:
        """Warns of the notes about the submission."""
        show_notes(self._connection, self._of_submission)

    def show_new(self) -> None:
        """Warns of the notes that have arrived."""
        self.show(self.fetch())

    def fetch(self, *, with_logs: bool = False) -> list[dict[str, Any]]:
        """Returns the events that have arrived. After a failed request, the next call gets them."""
        path = f'/v1/jobs/{self._job}/events?follow=0{"&logs=1" * with_logs}'
        stream = self._connection.try_request('GET', path, {'Last-Event-ID': self._last_event}) or b''
        fields = [line.partition(b': ') for line in stream.split(b'\n')]
        self._last_event = next((value.decode() for name, _, value in fields[::-1] if name == b'id'), self._last_event)
        return [json.loads(value) for name, _, value in fields if name == b'data']

    def show(self, events: Sequence[Mapping[str, Any]]) -> None:
        """Warns of the notes among the events, and of a job that has waited for some time while none of its items ran."""
        now = time.monotonic()
        for event in events:
            if event['event'] == 'progress':
                waiting = None if event['running'] else event.get('waiting')
                text = waiting['text'] if waiting and waiting['code'] not in OWN_WAITS else None
                self._wait = (text, self._wait[1] if self._wait else now) if text else None
        notes = [event['message'] for event in events if event['event'] == 'note']
        if self._wait and now - self._wait[1] >= WAIT_SILENT_MAX:
            notes.append(f'The job waits. {self._wait[0]}')
        show_notes(self._connection, notes)
