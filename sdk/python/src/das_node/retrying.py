"""The exceptions with which a call decides whether it runs again."""

from __future__ import annotations

from .errors import publish
from .worker import _das

AFTER_MAX = 24 * 3600


@publish
class Fail(Exception):
    """Raise it in a call that must not run again, even with `retries`. The caller gets this exception."""


@publish
class Retry(Exception):
    """Raise it in a call that shall run again after `after` seconds, as in `Retry('429', after=30, pause=True)`.

    Without `pause`, the call needs one of its `retries`. With `pause`, it needs none, and the other calls of its
    `tenant`, or else of its `Cluster`, wait too. The caller gets this exception after the last retry or the 100th pause.
    """

    def __init__(self, message: object = '', after: float | None = None, pause: bool = False) -> None:
        super().__init__(message)
        if after is not None and (
            isinstance(after, bool) or not isinstance(after, (int, float)) or not 0 <= after <= AFTER_MAX
        ):
            raise ValueError(f'after must be a number of seconds from 0 to {AFTER_MAX}, not {after!r}')
        self.after, self.pause = after, pause


if _das:
    # A worker recognizes only its own classes, and the client must be able to unpickle them.
    globals().update(Fail=publish(_das.Fail), Retry=publish(_das.Retry))
