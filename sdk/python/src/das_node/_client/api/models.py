"""The fields of the REST API that this package reads, and its failures as exceptions.

A test compares the fields with `/openapi.json`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, TypedDict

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


class _Annotation(TypedDict):
    code: str


class Annotation(_Annotation, total=False):
    """Says what a text means. `quote` has the words of the text that say it."""

    quote: str
    option: str
    values: list[str]


class _Failure(TypedDict):
    code: str
    message: str


class Failure(_Failure, total=False):
    hint: str
    traceback: str
    annotations: list[Annotation]


class Repeated(TypedDict):
    items: int
    byCause: dict[str, int]
    isUpperBound: bool


class Waiting(TypedDict, total=False):
    annotations: list[Annotation]


class _JobView(TypedDict):
    id: str
    name: str
    state: str


class JobView(_JobView, total=False):
    repeated: Repeated
    waiting: Waiting
    failure: Failure
    notes: list[str]
    annotations: list[Annotation]
    workspace: str
    metadata: dict[str, Any]


class LockView(TypedDict):
    fence: int


def reword(text: str, annotations: Sequence[Annotation], word: Callable[[Annotation], str | None]) -> str:
    """Returns the text in the words of this client. A quote remains if `word` returns None for its annotation."""
    # `--include PATH` must be replaced before `--include`.
    for annotation in sorted(annotations, key=lambda one: -len(one.get('quote', ''))):
        if 'quote' in annotation and (words := word(annotation)) is not None:
            text = text.replace(annotation['quote'], words)
    return text


def to_error(failure: Failure, kind: type[DasError] = WorkerCrashed, subject: str = '') -> DasError:
    """Returns the exception for a failure that the cluster reported."""
    if failure['code'] == 'WORKSPACE_UNAVAILABLE':
        hint = "Cluster(sandbox=True) uses the nodes' own Python and packages"
        return WorkspaceUnavailable(failure['message'], hint=hint, problem=failure)
    # The job of a session numbers its items across all calls, so the number would mislead.
    annotations = failure.get('annotations', ()) if kind is WorkerCrashed else ()
    message = reword(failure['message'], annotations, lambda one: '' if one['code'] == 'item' else None)
    is_interrupted = kind is WorkerCrashed and failure['code'] in ('ITEM_CRASHED', 'ITEM_TIMEOUT')
    if is_interrupted and failure['code'] == 'ITEM_TIMEOUT':
        kind = CallTimeout
    error = kind(subject + message, problem=failure)
    if is_interrupted and not error.hint:
        error.hint = 'set or raise retries to run such a call again'
    if failure.get('traceback'):
        error.__cause__ = RemoteTraceback(failure['traceback'])
    return error
