"""Jobs that run a script, as with `das run`. Their items and results are JSON, so the client unpickles nothing."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import TimeoutError
from pathlib import Path
from typing import Any

from das_node._client.api.connection import NETWORK_ERRORS, Connection, read_lines, retry_until
from das_node._client.api.models import ENDED, JobView, to_error
from das_node.errors import DasError, publish

from .manifests import Manifest
from .modes import Mode
from .notes import NOTES_PAUSE, Notes
from .submission import Part, list_texts

POLL_PAUSE_MAX = 0.5

# Time for which `enqueue` repeats its requests (s). The request of a web service waits for it.
ENQUEUE_PATIENCE = 30.0


@publish
class Job:
    """A job of the cluster, as `Cluster.run`, `Cluster.enqueue` and `Cluster.job` return it.

    A job that `Cluster.run` has started without a sandbox stops when your program ends. A job in a sandbox continues,
    and a later program can get its results with `Cluster.job(id)`.
    """

    def __init__(
        self,
        connection: Connection,
        view: JobView,
        *,
        is_own: bool,
        is_new: bool = False,
        manifest: Manifest | None = None,
    ) -> None:
        self.id = view['id']
        self._connection = connection
        self._is_own = is_own
        self._manifest = manifest
        self._notes = Notes(connection, view)
        self._update(view)
        if is_new:
            self._notes.show_submitted()

    def _update(self, view: JobView) -> None:
        self._view = view
        if view['state'] in ENDED and self._manifest:
            self._manifest.end()

    @property
    def state(self) -> str:
        """The current state, such as `running`, `succeeded`, `failed` or `cancelled`."""
        return self._read_view()['state']

    @property
    def metadata(self) -> dict[str, Any]:
        """The `metadata` of the submission, or an empty dictionary."""
        return dict(self._view.get('metadata', {}))

    @property
    def repeated(self) -> dict[str, int]:
        """The number of items with effects that may have run more than once, by cause: `retry`, `lost` or
        `speculation`. The last two are upper bounds. `das job repeats` lists the items.
        """
        view = self._read_view()
        return dict(view['repeated']['byCause']) if 'repeated' in view else {}

    def _read_view(self) -> JobView:
        if self._view['state'] not in ENDED:
            self._update(self._connection.call('GET', f'/v1/jobs/{self.id}'))
        return self._view

    def wait(self, timeout: float | None = None) -> Job:
        """Waits until the job has ended, or raises `TimeoutError`. Ctrl-C cancels a job that `run` has returned."""
        began = noted_at = time.monotonic()
        try:
            while self._read_state(None if timeout is None else began + timeout) not in ENDED:
                self._check_pause()
                waited = time.monotonic() - began
                if timeout is not None and waited >= timeout:
                    raise TimeoutError(f'the job {self.id} is still {self._view["state"]}')
                if time.monotonic() - noted_at >= NOTES_PAUSE:
                    noted_at = time.monotonic()
                    self._notes.show_new()
                time.sleep(min(0.01 + waited / 10, POLL_PAUSE_MAX))
        except KeyboardInterrupt:
            if self._is_own:
                self.cancel()
            raise
        if self.state != 'cancelled':
            self._notes.show_new()
        return self

    def _check_pause(self) -> None:
        """Nobody has decided the pause after a reboot, so nobody may know that it needs an end."""
        if any(one['code'] == 'orphaned' for one in self._view.get('waiting', {}).get('annotations', ())):
            hint = f'continue it with: das job resume {self.id}'
            raise DasError(f'the job {self.id} is paused, because its client has ended', hint=hint)

    def _read_state(self, deadline: float | None) -> str:
        with retry_until(deadline):
            return self.state

    def results(self) -> Iterator[Any]:
        """Waits for the job, and yields its result in input order. Raises `DasError` unless the job has succeeded."""
        if self.wait().state != 'succeeded':
            failure = self._view.get('failure') or {'code': 'JOB_CANCELLED', 'message': 'it was cancelled'}
            raise to_error(failure, DasError, f'the job {self.id} has no result: ')
        delivered = 0
        while True:
            before = delivered
            try:
                for position, value in enumerate(self._read_results()):
                    if position == delivered:
                        delivered += 1
                        yield value
                return
            except NETWORK_ERRORS as error:
                if delivered == before:
                    raise DasError(f'the result of the job {self.id} broke off: {error!r}') from error

    def _read_results(self) -> Iterator[Any]:
        with self._connection.stream(f'/v1/jobs/{self.id}/results') as response:
            if 'json' in response.getheader('Content-Type', ''):
                yield from (value for values in read_lines(response) for value in values)
            else:
                yield from (line.decode(errors='replace').removesuffix('\n') for line in response)

    def cancel(self) -> None:
        """Stops the job. Has no effect if it has ended."""
        if self.state not in ENDED:
            self._update(self._connection.call('POST', f'/v1/jobs/{self.id}/cancel'))

    def __repr__(self) -> str:
        return f'<Job {self.id} {self._view["name"]!r}: {self._view["state"]}>'


def describe_durable_job(script: Path, entry: str | None, keywords: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the keywords for `Cluster.enqueue`. Raises `ValueError` if the job would depend on this process."""
    if keywords.get('sandbox') is False:
        raise ValueError('enqueue needs a sandbox, because its job continues without this program; omit sandbox=False')
    given = {name: value for name, value in keywords.items() if value is not None}
    if 'idempotency_key' in given:
        # A deployment changes the code and the folder, but a repeated key must still find its job. The cluster then
        # compares only the items, the parameters and the context, so the context names the script.
        name = Path(os.path.relpath(script), entry or '').as_posix()
        given.update(idempotency_scope='input', context={**given.get('context', {}), 'enqueuedScript': name})
    return {'share_workers': not given.get('output_files'), 'unattended': True, **given, 'sandbox': True}


def run_script(
    connection: Connection, mode: Mode, script: Path, entry: str | None, items: Iterable[Any] | None, *, is_own: bool
) -> Job:
    """Submits a script, an archive or a folder. `entry` names the script among several files."""
    spec: dict[str, Any] = {}
    parts: list[Part] = []
    listed: list[Any] = []
    if isinstance(items, range) and items.step == 1 and items:
        spec['input'] = {'range': [items.start, items.stop]}
    elif items is not None:
        spec['input'] = {'format': 'ndjson'}
        listed = list(items)
        text = ''.join(json.dumps(item, allow_nan=False) + '\n' for item in listed).encode()
        parts.append(('input', 'items.ndjson', [text[at : at + 2**20] for at in range(0, len(text), 2**20)]))
    accepted = mode.submit_script(spec, script, entry, parts, list_texts(listed))
    return Job(connection, accepted.view, is_own=is_own, is_new=True, manifest=accepted.manifest)
