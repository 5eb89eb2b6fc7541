"""A `map` with a name. Its calls are the items of ordinary jobs with that name, which outlive the caller.

Each call has a key, which is made from the digest of its arguments. The parameter `durable` of a job has the digest of
the function, and names an object with the keys of its items. So a later `map` can find out which calls a job has.

Any token of the user can submit a job with these parameters, and unpickling its results would run its code. So the
client writes a note for each job that it submits, and reads no job without one.
"""

from __future__ import annotations

import json
import os
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from hashlib import sha256
from itertools import repeat
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote

from das_node._client.api.connection import Connection
from das_node._client.api.models import ENDED, JobView
from das_node._client.jobs.scripts import Job
from das_node._client.jobs.submission import get_trace_headers
from das_node._transfer.definitions import Encoded
from das_node._transfer.fingerprints import Fingerprints
from das_node._transfer.settings import read_settings
from das_node.errors import warn

from .feeder import are_plain
from .launcher import Launcher
from .outcomes import follow_outcomes, is_result
from .pickling import encode_call, encode_map_function, name_unsent

KEY_BYTES = 16
# A submission names at most this many objects.
OBJECTS_MAX = 1_000
# The notes are in the folder of the proofs, because no sandbox and no copy can reach it.
NOTES_FOLDER = '.local/state/das/workspaces/maps'


class Source(NamedTuple):
    """A job that runs. `indexes` has the position in the `map` for each of its items that is still awaited."""

    job: Job
    indexes: dict[int, int]
    # False if an earlier `map` has submitted the job.
    is_own: bool


class DurableMap:
    """Finds the results of calls in earlier jobs, and submits the others. The constructor reads all of the input."""

    def __init__(self, launcher: Launcher, fn: Callable[..., Any], iterables: Sequence[Iterable[Any]]) -> None:
        self.launcher = launcher
        # The jobs that have results of this map, or will have them.
        self.jobs: list[Job] = []
        self.keys: list[bytes] = []
        self.name: str = launcher.keywords['name']
        self._items: list[Encoded] = []
        fingerprints, began = Fingerprints(), time.monotonic()
        self._function = encode_map_function(fn, launcher.objects, began)
        defaults = launcher.connection.call('GET', '/v1/job-defaults')
        self._user: str = defaults['user']
        identity = json.dumps([defaults['cluster'], self._user, self.name, launcher.objects.is_in_place])
        self._notes = _find_notes_folder() / sha256(identity.encode()).hexdigest()
        self._digest = fingerprints.compute_once((fn, _read_compared_settings())).hex()
        self._read_input(iterables, fingerprints, began)
        launcher.mode.get_bundle({code for item in self._items for code in item.code})
        self._moment = launcher.capture()

    def _read_input(self, iterables: Sequence[Iterable[Any]], fingerprints: Fingerprints, began: float) -> None:
        is_plain = are_plain(iterables)
        computes = [fingerprints.compute_once if type(one) is repeat else fingerprints.compute for one in iterables]
        counts = Counter[bytes]()
        for args in zip(*iterables):
            try:
                since = began if is_plain else time.monotonic()
                self._items.append(encode_call(self._function, args, {}, self.launcher.objects, since))
            except Exception as error:
                name_unsent(error, f'item {len(self.keys)}', args)
                raise
            digest = b''.join(compute(argument) for compute, argument in zip(computes, args))
            # Equal calls can have different results, such as the repetitions of a random trial.
            counts[digest] += 1
            self.keys.append(sha256(b'%d %b' % (counts[digest], digest)).digest()[:KEY_BYTES])

    def start(self) -> tuple[dict[int, dict[str, Any]], list[Source]]:
        """Returns the stored outcomes by their position, and the jobs that will deliver the others."""
        connection, missing = self.launcher.connection, {key: index for index, key in enumerate(self.keys)}
        stored: dict[int, dict[str, Any]] = {}
        sources: list[Source] = []
        for view, digest in self._find_equal_jobs():
            job, keys = Job(connection, view, is_own=False), self._read_keys(digest) if missing else []
            indexes = {number: missing[key] for number, key in enumerate(keys) if key in missing}
            if not indexes:
                continue
            self.jobs.append(job)
            if view['state'] in ENDED:
                lines = (line for line in follow_outcomes(connection, job.id) if is_result(line))
                found = {indexes[line['item']]: line for line in lines if line['item'] in indexes}
                stored.update(found)
            else:
                sources.append(Source(job, indexes, is_own=False))
            for index in indexes.values():
                if index in stored or view['state'] not in ENDED:
                    del missing[self.keys[index]]
        return stored, [*sources, self.submit(list(missing.values()))] if missing else sources

    def _find_own_jobs(self) -> list[JobView]:
        """Returns the jobs that have a note. Removes the notes of deleted jobs."""
        noted = {note.name for note in self._notes.glob('*')}
        views = list(_find_jobs(self.launcher.connection, self.name, self._user))
        for job in noted - {view['id'] for view in views}:
            (self._notes / job).unlink(missing_ok=True)
        if foreign := [view['id'] for view in views if view['id'] not in noted]:
            warn(
                f'the map {self.name!r} does not use the results of {", ".join(foreign)}. '
                'It uses only the jobs that a map has submitted from this machine, with the same value of sandbox='
            )
        return [view for view in views if view['id'] in noted]

    def _find_equal_jobs(self) -> list[tuple[JobView, str]]:
        """Returns the jobs with this function, each with the object that has its keys. Ended jobs come first."""
        views, equal = sorted(self._find_own_jobs(), key=lambda view: view['state'] not in ENDED), []
        for view in views:
            durable = self.launcher.connection.call('GET', f'/v1/jobs/{view["id"]}/submission')['params']['durable']
            if durable['function'] == self._digest:
                equal.append((view, durable['keys']))
            elif view['state'] not in ENDED:
                warn(f'an earlier map {self.name!r} still runs another function. To stop it: das cancel {view["id"]}')
        if views and not equal:
            warn(
                f'the map {self.name!r} computes all calls again, because its function, a variable or a module that '
                f'it uses, or a setting of a library differs from the job {views[0]["id"]}. '
                'If you have changed nothing, look for a global variable whose value differs in each run'
            )
        return equal

    def _read_keys(self, digest: str) -> list[bytes]:
        data = bytes(self.launcher.objects.load(digest))
        return [data[at : at + KEY_BYTES] for at in range(0, len(data), KEY_BYTES)]

    def submit(self, indexes: Sequence[int]) -> Source:
        """Creates a job for the calls at these positions. Raises `ValueError` if they have too many large values."""
        launcher, items = self.launcher, [self._items[index] for index in indexes]
        keys = launcher.objects.store(b''.join(self.keys[index] for index in indexes), 0)
        objects = {keys, *(digest for item in items for digest in item.objects)}
        if len(objects) > OBJECTS_MAX:
            raise ValueError(f'a map with a name can have at most {OBJECTS_MAX} large values; pass paths instead')
        launcher.objects.restore(objects)
        spec = {**launcher.describe_job(), 'input': {'format': 'ndjson'}, 'tolerate': '100%', 'objects': list(objects)}
        spec['params']['durable'] = {'function': self._digest, 'keys': keys}
        lines = [b'"%b"\n' % item.text.encode() for item in items]
        pieces = [b''.join(lines[at : at + 100]) for at in range(0, len(lines), 100)]
        bundle, surroundings = self._moment
        parts = [('input', 'calls.ndjson', pieces)]
        texts = (text for item in items for text in item.texts)
        _create_private_folder(self._notes)
        accepted = launcher.mode.submit_session(spec, bundle, surroundings, get_trace_headers(), parts, texts)
        (self._notes / accepted.view['id']).touch()
        self.jobs.append(job := Job(launcher.connection, accepted.view, is_own=True, proof=accepted.proof))
        return Source(job, dict(enumerate(indexes)), is_own=True)


def _find_notes_folder() -> Path:
    return Path(os.path.abspath(os.environ.get('HOME') or Path.home()), NOTES_FOLDER)


def _create_private_folder(folder: Path) -> None:
    """Creates a folder for notes. Raises `OSError`."""
    outer = _find_notes_folder().parent.parents
    for path in (*reversed(folder.parents), folder):
        if not path.is_dir():
            # The outer folders can also contain the homes of clusters, which the workers of root must reach.
            path.mkdir(0o711 if path in outer else 0o700, exist_ok=True)


def _read_compared_settings() -> dict[str, dict[str, Any]]:
    """Omits the settings for logs and for display, which the libraries of a notebook change at any time."""
    settings = {module: dict(values) for module, values in read_settings().items() if module not in ('logging', 'sys')}
    pandas = {name: value for name, value in settings.pop('pandas', {}).items() if not name.startswith('display.')}
    return {**settings, 'pandas': pandas}


def _find_jobs(connection: Connection, name: str, user: str) -> Iterator[JobView]:
    """Yields the complete jobs of a user with this name, the newest first."""
    after = ''
    while True:
        page = connection.call('GET', f'/v1/jobs?view=row&search={quote(name, safe="")}{after}')
        for row in page['rows']:
            # A job has no number of items if its upload broke off.
            if row['name'] == name and 'items' in row:
                view = connection.call('GET', f'/v1/jobs/{row["id"]}')
                if view.get('owner') == user:
                    yield view
        if 'next' not in page:
            return
        after = f'&cursor={quote(page["next"], safe="")}'
