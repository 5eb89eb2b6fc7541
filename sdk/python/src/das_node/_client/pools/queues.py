"""Waits for a `SimpleQueue`, the only queue to which a finalizer may add."""

from __future__ import annotations

from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import TypeVar

T = TypeVar('T')


def take_next(queue: SimpleQueue[T], timeout: float | None) -> T:
    """Returns the next value, or raises `Empty` after `timeout` seconds. The queue must have only one reader."""
    # In Python 3.9 and 3.11, `get` waits forever if it finds an old wake-up after its timeout. This call removes it.
    with suppress(Empty):
        return queue.get_nowait()
    return queue.get(timeout=timeout)
