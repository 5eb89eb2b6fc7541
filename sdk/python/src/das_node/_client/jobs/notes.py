"""Turns the notes of jobs into warnings, such as the note that a node cannot take part."""

from __future__ import annotations

import json
import re
import time
import warnings
from collections.abc import Mapping, Sequence
from typing import Any
from weakref import WeakKeyDictionary

from das_node._client.api.connection import Connection
from das_node._client.api.models import Annotation, JobView, reword
from das_node.errors import DasWarning

from .keywords import FIELDS

# Pause between two requests for the notes of a job that runs (s).
NOTES_PAUSE = 2.0
# Time for which a job may wait without a warning (s).
WAIT_SILENT_MAX = 3.0
# The reasons to wait that follow from the job itself.
OWN_WAITS = ('concurrency', 'rate', 'quota', 'delay', 'retry', 'input', 'steps')
# The keyword for each option of a submission.
KEYWORDS = {'include': 'include', **{path: keyword for keyword, (path, _) in FIELDS.items()}}

_shown: WeakKeyDictionary[object, set[str]] = WeakKeyDictionary()


def escape_controls(text: str) -> str:
    """A node chooses the text of a note, and a terminal would interpret its control characters."""
    return re.sub(r'[\x00-\x08\x0b-\x1f\x7f-\x9f]', lambda found: f'\\u{ord(found[0]):04x}', text)


def name_keywords(text: str, annotations: Sequence[Annotation]) -> str:
    """Replaces the flags of the command line by the keywords for the same options."""
    return reword(text, annotations, _word_advice)


def _word_advice(annotation: Annotation) -> str | None:
    if annotation['code'] == 'keepFiles':
        # No keyword keeps output files.
        return 'return their contents'
    option = annotation.get('option', '')
    if option == 'sandbox':
        return 'sandbox=True'
    keyword = KEYWORDS.get(option)
    return keyword and f'{keyword}={annotation.get("values", "")}'


def show_note(source: object, note: str, annotations: Sequence[Annotation] = ()) -> None:
    """Warns of a note if it is new for its source, such as a connection."""
    shown = _shown.setdefault(source, set())
    # The confirmation answers the client's own request to stop a job.
    if note in shown or any(annotation['code'] == 'stopConfirmed' for annotation in annotations):
        return
    shown.add(note)
    # No line of the caller has caused the note, so the warning has no position in the source.
    warnings.warn_explicit(escape_controls(name_keywords(note, annotations)), DasWarning, 'das_node', 0)


class Notes:
    """The notes of one job. All jobs of a connection together show each text once."""

    def __init__(self, connection: Connection, view: JobView) -> None:
        self._connection = connection
        self._job = view['id']
        self._submitted = view
        self._last_event = '0'
        # Why the job waits, and since when.
        self._wait: tuple[Mapping[str, Any], float] | None = None

    def show_submitted(self) -> None:
        """Warns of the notes about the submission."""
        for note in self._submitted.get('notes', []):
            show_note(self._connection, note, self._submitted.get('annotations', ()))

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
                since = self._wait[1] if self._wait else now
                self._wait = (waiting, since) if waiting and waiting['code'] not in OWN_WAITS else None
            elif event['event'] == 'note':
                show_note(self._connection, event['message'], event.get('annotations', ()))
        if self._wait and now - self._wait[1] >= WAIT_SILENT_MAX:
            reason = self._wait[0]
            show_note(self._connection, f'The job waits. {reason["text"]}', reason.get('annotations', ()))
