"""Creates a job. A repeated request never creates a second one."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from .bundle import Bundle
from .connection import Connection
from .errors import Refused
from .file_service import FileService
from .models import JobView
from .workspace import Proof

# A part of a multipart request: its name, its file name, and its content.
Part = tuple[str, str, Sequence[bytes]]


class Accepted(NamedTuple):
    """A job that the cluster has accepted. Only a job in place has a proof and a file service."""

    view: JobView
    proof: Proof | None = None
    service: FileService | None = None


def submit_job(
    connection: Connection, spec: Mapping[str, Any], parts: Sequence[Part], headers: Mapping[str, str]
) -> JobView:
    """Submits a job, with further headers such as `traceparent`. Raises `Refused` or `NotReachable`."""
    key = os.urandom(16).hex()
    body: list[bytes] = []
    for name, filename, content in [('spec', '', [json.dumps(spec).encode()]), *parts]:
        escaped = filename.translate({ord('"'): '%22', ord('\r'): ' ', ord('\n'): ' '})
        file = f'; filename="{escaped}"' if filename else ''
        body += [f'--{key}\r\nContent-Disposition: form-data; name="{name}"{file}\r\n\r\n'.encode(), *content, b'\r\n']
    headers = {**headers, 'Content-Type': f'multipart/form-data; boundary={key}', 'Idempotency-Key': key}
    view: JobView = json.loads(connection.request('POST', '/v1/jobs', [*body, f'--{key}--\r\n'.encode()], headers))
    return view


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
