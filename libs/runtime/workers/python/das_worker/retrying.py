"""Exceptions with which a script decides whether a failed item is tried again: `das.Fail` and `das.Retry`."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

AFTER_S_MAX = 24 * 3600


class Fail(Exception):
    """The item fails and is not tried again."""


class Retry(Exception):
    """After a pause of `after` seconds, the item is tried again if it has retries left. Without `after`, the pause of
    the job applies. With `pause`, the first quota of the job waits too, and the item uses no retry."""

    def __init__(self, message: object = '', after: float | None = None, pause: bool = False) -> None:
        super().__init__(message)
        if after is not None and (
            isinstance(after, bool) or not isinstance(after, (int, float)) or not 0 <= after <= AFTER_S_MAX
        ):
            raise ValueError(
                'das.Retry: after must be a number of seconds from 0 to %d, not %.100r' % (AFTER_S_MAX, after)
            )
        self.after, self.pause = after, pause


for public in (Fail, Retry):
    public.__module__ = 'das'


def teach(das: Any) -> None:
    """Adds the exceptions to the module that scripts import."""
    das.Fail, das.Retry = Fail, Retry


def retry_wish(thrown: BaseException) -> bool | int | dict[str, int | None] | None:
    """Returns the decision of the script, as the field `retry` of a failure. It is None if the settings of the job
    apply."""
    if isinstance(thrown, Fail):
        return False
    if not isinstance(thrown, Retry):
        return None
    after_ms = None if thrown.after is None else round(thrown.after * 1000)
    return {'pauseMs': after_ms} if thrown.pause else after_ms
