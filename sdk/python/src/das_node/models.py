"""The fields of the REST API that this package reads. A test compares them with `/openapi.json`."""

from __future__ import annotations

from typing import TypedDict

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
