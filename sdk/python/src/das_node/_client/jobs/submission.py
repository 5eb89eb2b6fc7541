"""Reads the code of a job, and submits the job. A repeated request never creates a second one."""

from __future__ import annotations

import json
import os
import re
import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from importlib.util import decode_source
from itertools import chain
from pathlib import Path, PurePath
from typing import Any, NamedTuple
from urllib.parse import quote

from das_node._client.api.connection import Connection
from das_node._client.api.models import JobView
from das_node._transfer.bundle import Bundle
from das_node.errors import NotReachable, Refused

from .manifests import Manifest
from .parent import find_parent

# A part of a multipart request: its name, its file name, and its content.
Part = tuple[str, str, Sequence[bytes]]
JAVASCRIPT_SUFFIXES = ('.js', '.mjs', '.cjs', '.ts', '.mts', '.cts')
SCRIPT_SUFFIXES = ('.py', *JAVASCRIPT_SUFFIXES)
# The names that the script of a folder can have, in the order of preference.
ENTRY_STEMS = ('main', 'job', '__main__', 'index')
ARCHIVE_SIGNATURES = (b'PK\x03\x04', b'PK\x05\x06', b'\x1f\x8b')
PATH_CHARS_MAX = 4_096
# A larger collection is data, and searching it would slow down each call.
ELEMENTS_MAX = 1_000
MAY_EXIST = 'the job may exist, so look for it with `das jobs` before you submit it again'
MAY_REPEAT = 'the job may exist, so repeat the call with the same idempotency_key'


class Accepted(NamedTuple):
    """A job that the cluster has accepted. Only a workspace job has a manifest."""

    view: JobView
    manifest: Manifest | None = None


def submit_job(
    connection: Connection, spec: Mapping[str, Any], folder: str, parts: Sequence[Part], headers: Mapping[str, str]
) -> JobView:
    """Submits a job of a folder, with further headers such as `traceparent`. Raises `Refused` or `NotReachable`.

    The field `idempotencyKey` of `spec` replaces the random key of the request.
    """
    boundary = os.urandom(16).hex()
    spec = dict(spec)
    given_key = spec.pop('idempotencyKey', None)
    key = boundary if given_key is None else _check_key(given_key)
    origin: dict[str, object] = {'client': '', 'folder': _to_unicode(folder), 'sources': []}
    if parent := find_parent():
        origin['parent'] = parent
    spec = {**spec, 'origin': {**origin, **spec.get('origin', {})}}
    body: list[bytes] = []
    for name, filename, content in [('spec', '', [json.dumps(spec, allow_nan=False).encode()]), *parts]:
        escaped = filename.translate({ord('"'): '%22', ord('\r'): ' ', ord('\n'): ' '})
        file = f'; filename="{escaped}"' if filename else ''
        head = f'--{boundary}\r\nContent-Disposition: form-data; name="{name}"{file}\r\n\r\n'
        body += [head.encode(), *content, b'\r\n']
    body.append(f'--{boundary}--\r\n'.encode())
    headers = {**headers, 'Content-Type': f'multipart/form-data; boundary={boundary}', 'Idempotency-Key': key}
    try:
        view: JobView = json.loads(connection.request('POST', '/v1/jobs', body, headers))
    except (NotReachable, Refused) as error:
        if isinstance(error, NotReachable) or error.problem['status'] >= 500:
            error.hint = '; '.join(filter(None, [error.hint, MAY_EXIST if given_key is None else MAY_REPEAT]))
        raise
    return view


def _check_key(key: object) -> str:
    """Raises `ValueError` if no header can carry the key unchanged. The cluster removes the quotes around a key."""
    if isinstance(key, str) and re.fullmatch(r'(?!")[!-~]{1,255}', key):
        return key
    raise ValueError(
        'idempotency_key must be a string of 1 to 255 visible ASCII characters, without spaces or a leading quote; '
        'encode or hash any other value'
    )


def find_job(connection: Connection, id: str) -> JobView:
    """Returns a job. `'last'` is the newest job of the current folder, or else of all. Raises `Refused` without one."""
    jobs = []
    if id == 'last':
        jobs = connection.call('GET', f'/v1/jobs?limit=1&folder={quote(_to_unicode(os.getcwd()), safe="")}')['jobs']
    view: JobView = jobs[0] if jobs else connection.call('GET', f'/v1/jobs/{quote(id, safe="")}')
    return view


def _to_unicode(path: str) -> str:
    """Replaces the bytes that are not UTF-8, as `das` does."""
    return os.fsencode(path).decode(errors='replace')


def attach_bundle(connection: Connection, bundle: Bundle) -> tuple[dict[str, str], list[Part]]:
    """Returns the field `code` of a submission, and a part with the files unless the cluster has them."""
    code = {'entry': bundle.entry} if bundle.entry else {}
    with suppress(Refused):
        connection.request('GET', f'/v1/code/{bundle.digest}')
        return {**code, 'bundle': bundle.digest}, []
    return code, [('code', 'code.zip', [bundle.pack()])]


def get_trace_headers() -> dict[str, str]:
    """Returns the header `traceparent` for the span of OpenTelemetry that is active in this thread, if there is one."""
    trace = sys.modules.get('opentelemetry.trace')
    span = trace and trace.get_current_span().get_span_context()
    if not span or not span.is_valid:
        return {}
    return {'traceparent': f'00-{span.trace_id:032x}-{span.span_id:016x}-{span.trace_flags:02x}'}


class Script(NamedTuple):
    """The text of a script. `filename` is relative to `folder`."""

    folder: Path
    filename: str
    language: str
    text: str


def is_archive(path: Path) -> bool:
    """Returns whether a file is a zip or tar archive."""
    head = _read_head(path)
    return head.startswith(ARCHIVE_SIGNATURES) or head[257:262] == b'ustar'


def read_script(path: Path, entry: str | None) -> Script:
    """Returns a script, or the script of a folder. Raises `ValueError` if the choice is not clear, and `OSError`."""
    if entry and not path.is_dir():
        raise ValueError(f'entry= names a file in a folder or an archive, but {path} is a script')
    folder, filename = (path, entry or _choose_entry(path)) if path.is_dir() else (path.parent, path.name)
    data = (folder / filename).read_bytes()
    if filename.lower().endswith(JAVASCRIPT_SUFFIXES):
        return Script(folder, filename, 'javascript', data.decode())
    return Script(folder, filename, 'python', decode_source(data))


def _choose_entry(folder: Path) -> str:
    scripts = [path.name for path in folder.iterdir() if path.suffix in SCRIPT_SUFFIXES and path.name[0] != '.']
    preferred = [stem + suffix for stem in ENTRY_STEMS for suffix in SCRIPT_SUFFIXES if stem + suffix in scripts]
    if not preferred and len(scripts) != 1:
        raise ValueError(f'it is not clear which file of {folder} is the script. Name it with entry=…')
    return (preferred or scripts)[0]


def _read_head(path: Path) -> bytes:
    if not path.is_file():
        return b''
    with open(path, 'rb') as file:
        return file.read(262)


def list_texts(values: Iterable[Any], depth: int = 2) -> tuple[str, ...]:
    """Returns the arguments that can name a path, also those in small lists and dictionaries."""
    texts: list[str] = []
    for value in values:
        if isinstance(value, (str, PurePath)):
            if len(text := os.fspath(value)) <= PATH_CHARS_MAX:
                texts.append(text)
        elif depth > 0 and type(value) in (list, tuple, dict) and len(value) <= ELEMENTS_MAX:
            texts += list_texts(value.values() if type(value) is dict else value, depth - 1)
    return tuple(texts)


def list_row_texts(rows: Iterable[Iterable[Any]]) -> tuple[str, ...]:
    """Like `list_texts`, for the arguments of many calls, which are mostly numbers."""
    values = list(chain.from_iterable(rows))
    return list_texts(values) if str in set(map(type, values)) else ()
