"""The manifests of workspace jobs. A manifest is a private file that shows the nodes of this user who wants the job.

Only `das` knows the format. One process of `das keep-manifests` writes the manifests of this program, and serves the files
of its jobs to other machines. It cancels them when this program ends. extensions/workspace/local-workspaces/src/manifests/schema.ts defines the
requests.
"""

from __future__ import annotations

import json
import os
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Future, TimeoutError
from contextlib import suppress
from functools import partial
from itertools import count
from typing import IO, Any

from das_node._client.api.das_command import start_das
from das_node._client.api.discovery import Endpoint
from das_node._client.api.models import Annotation
from das_node._client.lifetime import call_after_pools, reset_now_and_after_fork
from das_node.errors import DasError, WorkspaceUnavailable

from .notes import show_note
from .process_context import read_scheduling
from .watcher import run_without_raising

KEY_HEADER = 'Das-Workspace-Key'
# An older `das`, or one that reports no version, would send all environment variables to other machines.
DAS_VERSION_MIN = (0, 4)
# Time for which `das` may finish the changes that it has begun, when a job or this program ends (s).
END_PATIENCE = 10.0
# The start of a cluster can complete the changes of an interrupted job. This time precedes it (ms since 1970).
STARTED_AT = time.time() * 1000


class Manifest:
    """The manifest of one job. Raises `WorkspaceUnavailable` if there is no `das`, and `DasError` if it fails."""

    def __init__(
        self, endpoint: Endpoint, fields: Mapping[str, Any], program: Mapping[str, Any], *, is_session: bool
    ) -> None:
        self._writer = _writers.find(endpoint)
        reply = self._writer.ask('create', fields=fields, program=program, isSession=is_session, startedAt=STARTED_AT)
        self._key = reply['key']
        if tuple(map(int, reply.get('version', '0').split('.')[:2])) < DAS_VERSION_MIN:
            self.remove()
            raise WorkspaceUnavailable('the command `das` is older than this client', hint='update `das`')
        self.headers = {KEY_HEADER: self._key}
        # Whether the variables of the job keep it on this machine. The note gives the reason.
        self.stays_local: bool = reply['staysLocal']
        self.note: str | None = reply.get('note')

    def bind(self, job: str) -> None:
        """Adds the job that the cluster has accepted. From now on, the manifest is valid for no other job."""
        self._writer.ask('bind', key=self._key, job=job)

    def grant(self, texts: Iterable[str]) -> None:
        """Permits other machines to use the paths that items name. Must be called before the items are sent."""
        # Without its grant, an item runs locally.
        if listed := list(texts):
            self._try('grant', texts=listed)

    def end(self) -> None:
        """Erases the key and the variables of a job that has ended. A note remains, with which `das` can retry it."""
        self._try('end', END_PATIENCE)

    def remove(self) -> None:
        """Deletes the manifest without keeping a note."""
        self._try('remove', END_PATIENCE)

    def _try(self, action: str, patience: float | None = None, **fields: object) -> None:
        """A manifest that remains is erased by a later submission of this user."""
        with suppress(DasError, TimeoutError):
            self._writer.ask(action, patience, key=self._key, **fields)


class _ManifestWriter:
    """A process of `das keep-manifests`. All threads may ask it at the same time."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdin is not None and process.stdout is not None
        # Why the process answers no further request.
        self.failure: str | None = None
        self._process = process
        self._requests, self._output = process.stdin, process.stdout
        self._numbers = count()
        self._replies: dict[int, Future[dict[str, Any]]] = {}
        self._sending = threading.Lock()
        self._reader = threading.Thread(target=self._read, name='das-manifests', daemon=True)
        self._reader.start()

    def ask(self, action: str, patience: float | None = None, **fields: object) -> dict[str, Any]:
        """Returns the reply to a request. Raises `DasError`, and `TimeoutError` after `patience` seconds."""
        number = next(self._numbers)
        # The first newline ends a request that Ctrl-C has interrupted.
        line = b'\n%b\n' % json.dumps({'number': number, 'action': action, **fields}, allow_nan=False).encode()
        reply = None if self.failure else self._send(number, line)
        answer: dict[str, Any] = reply.result(patience) if reply else {'error': self.failure}
        if 'hint' in answer:
            raise DasError(answer['error'], hint=answer['hint'])
        if 'error' in answer:
            raise DasError(
                f'`das` cannot keep the workspace manifest of the job: {answer["error"]}', hint='use sandbox=True'
            )
        return answer

    def _send(self, number: int, line: bytes) -> Future[dict[str, Any]] | None:
        """Returns None if the process has ended. If it ends later, `_read` completes the future."""
        with self._sending:
            if self._requests.closed:
                return None
            reply = self._replies[number] = Future()
            with suppress(BrokenPipeError):
                while line:
                    line = line[self._requests.write(line) :]
            return reply

    def _read(self) -> None:
        last_line = ''
        for line in _read_lines(self._output):
            if line.startswith('{"number":'):
                answer = json.loads(line)
                self._replies.pop(answer['number']).set_result(answer)
            elif line.startswith('{"event":"note"'):
                note = json.loads(line)
                self._show(note['message'], note.get('annotations', ()))
            else:
                last_line = line
        code = self._process.wait()
        with self._sending:
            self.abandon(last_line or f'it exited with {code}')
        for reply in self._replies.values():
            reply.set_result({'error': self.failure})
        if code and not self._replies:
            self._show(
                f'the jobs of this program are cancelled, because `das keep-manifests` has ended: {self.failure}'
            )

    def _show(self, note: str, annotations: Sequence[Annotation] = ()) -> None:
        run_without_raising(partial(show_note, self, note, annotations))

    def leave(self) -> None:
        """Waits for the end of the process, which cancels the jobs that have not ended."""
        with self._sending:
            self._requests.close()
        self._reader.join(END_PATIENCE)

    def abandon(self, reason: str) -> None:
        """Closes the pipes. Further requests fail with this reason."""
        self.failure = reason
        self._requests.close()
        self._output.close()


def _read_lines(pipe: IO[bytes]) -> Iterator[str]:
    """Without a buffer, `readline` would read single bytes."""
    rest = b''
    while chunk := pipe.read(65_536):
        *lines, rest = (rest + chunk).split(b'\n')
        yield from (line.decode(errors='replace') for line in lines)


class _ManifestWriters:
    """The writers of this process: one for each cluster, token and home folder."""

    def __init__(self) -> None:
        self._all: dict[object, _ManifestWriter] = {}
        reset_now_and_after_fork(self)

    def _reset(self) -> None:
        # A writer notices the death of its program only if no child has the pipe.
        for writer in self._all.values():
            writer.abandon('it belongs to the parent process')
        self._all = {}
        self._lock = threading.Lock()

    def find(self, endpoint: Endpoint) -> _ManifestWriter:
        """Returns a writer that runs, and starts it if necessary."""
        # Jobs get the scheduling that their writer has inherited.
        key = (endpoint.home or endpoint.urls[0], endpoint.token, os.environ.get('HOME'), read_scheduling())
        with self._lock:
            if key not in self._all or self._all[key].failure:
                self._all[key] = _ManifestWriter(_start_writer(endpoint))
            return self._all[key]

    def leave(self) -> None:
        while self._all:
            self._all.popitem()[1].leave()


def _start_writer(endpoint: Endpoint) -> subprocess.Popen[bytes]:
    place = f'--home={endpoint.home}' if endpoint.home else f'--url={",".join(endpoint.urls)}'
    process = start_das(['--json', place, 'keep-manifests'], endpoint.token, endpoint.ca)
    if process is None:
        hint = "put it on the PATH. Cluster(sandbox=True) uses the nodes' own Python and packages instead"
        raise WorkspaceUnavailable('a workspace job needs the command `das`', hint=hint)
    return process


_writers = _ManifestWriters()
call_after_pools(_writers.leave)
