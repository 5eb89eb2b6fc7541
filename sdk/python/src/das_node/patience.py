"""Decides for how long the requests of a thread are repeated while no node responds."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar

# Time for which a request is repeated if no caller waits for calls (s). A failover of the database takes up to 35 s.
PATIENCE = 60.0

_is_wanted: ContextVar[Callable[[], bool] | None] = ContextVar('das_is_wanted', default=None)


@contextmanager
def retry_while(is_wanted: Callable[[], bool]) -> Iterator[None]:
    """Repeats the failed requests of the block for as long as `is_wanted` returns true."""
    token = _is_wanted.set(is_wanted)
    try:
        yield
    finally:
        _is_wanted.reset(token)


def retry_until(deadline: float | None) -> AbstractContextManager[None]:
    """Repeats the failed requests of the block until a time of `time.monotonic`, or without an end."""
    return retry_while(lambda: deadline is None or time.monotonic() < deadline)


def should_retry(failed_for: float, *, is_stopped: bool) -> bool:
    """Returns whether to repeat a request that has failed for this time (s).

    `is_stopped`: the cluster of this machine does not run. Unlike a network, it does not come back by itself.
    """
    is_wanted = _is_wanted.get()
    has_time = failed_for < PATIENCE
    return has_time if is_wanted is None else is_wanted() and (has_time or not is_stopped)
