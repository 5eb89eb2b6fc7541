"""The ways in which a request can end without a result."""

from __future__ import annotations

import errno

# The limit of `fallbackReasonSchema`.
PATH_CHARS_MAX = 4096


class Failure(Exception):
    """The program gets this error, as it would on the machine of the submitter."""

    def __init__(self, code: int) -> None:
        self.code = code

    @staticmethod
    def from_name(name: str) -> Failure:
        return Failure(getattr(errno, name, errno.EIO))


class Fallback(Exception):
    """The part cannot continue on this remote worker. The arguments are the fields of `FallbackReason`."""

    def __init__(self, kind: str, path: str = '', detail: str = '') -> None:
        fields = {'kind': kind, 'path': path[:PATH_CHARS_MAX], 'detail': detail}
        self.fields = {name: value for name, value in fields.items() if value}


class Blocked(Exception):
    """The request waits for a lock, and runs again when one was released."""


class Pending(Exception):
    """The request needs an answer of the executor, and runs again from its start when that has arrived. So a request
    asks all its questions before it changes anything. In return, it is atomic without a lock."""

    def __init__(self, key: tuple[object, ...]) -> None:
        self.key = key
