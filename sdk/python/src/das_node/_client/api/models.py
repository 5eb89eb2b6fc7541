"""The fields of the REST API that this package reads, and its failures as exceptions.

A test compares the fields with `/openapi.json`.
"""

from __future__ import annotations

import re
from typing import TypedDict

from das_node.errors import CallTimeout, DasError, RemoteTraceback, WorkerCrashed, WorkspaceUnavailable

# The states of a job that are final.
ENDED = ('succeeded', 'failed', 'cancelled')


class _Node(TypedDict):
    name: str
    state: str
    slots: int


class Node(_Node, total=False):
    restUrl: str
    python: str
    drained: bool
    isReserved: bool


class _Failure(TypedDict):
    code: str
    message: str


class Failure(_Failure, total=False):
    hint: str
    traceback: str


class _JobView(TypedDict):
    id: str
    name: str
    state: str


class JobView(_JobView, total=False):
    failure: Failure
    notes: list[str]
    workspace: str


class LockView(TypedDict):
    fence: int


def to_error(failure: Failure, kind: type[DasError] = WorkerCrashed, subject: str = '') -> DasError:
    """Returns the exception for a failure that the cluster reported."""
    if failure['code'] == 'WORKSPACE_UNAVAILABLE':
        hint = "Cluster(sandbox=True) uses the nodes' own Python and packages"
        return WorkspaceUnavailable(failure['message'], hint=hint, problem=failure)
    # The job of a session numbers its items across all calls, so the number would mislead.
    message = re.sub(r'^item \d+: ', '', failure['message']) if kind is WorkerCrashed else failure['message']
    if kind is WorkerCrashed and failure['code'] == 'ITEM_TIMEOUT':
        kind = CallTimeout
    error = kind(subject + message, problem=failure)
    if failure.get('traceback'):
        error.__cause__ = RemoteTraceback(failure['traceback'])
    return error
