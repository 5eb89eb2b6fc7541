"""Finds the item in a place for which a thread works. Python gives a new thread an empty context."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from contextvars import ContextVar
from functools import cache, wraps

from .placed_item import PlacedItem, find_placed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

NO_ITEM = (
    'this thread belongs to no running item, and the worker runs several jobs at once, so values such as das.context '
    'are unknown; read them in map and pass them to the thread, or use a ThreadPoolExecutor'
)
# The item that has submitted the running task of an executor. Such a thread works for one item after the other.
submitter: ContextVar[PlacedItem | None] = ContextVar('das_submitter')


def find_owner() -> PlacedItem | None:
    """Returns the item of the running code. A thread that outlives its item can serve others, so it then has none."""
    starter: PlacedItem | None = getattr(threading.current_thread(), '_das_starter', None)
    return submitter.get(find_placed() or (None if starter is None or starter.has_ended else starter))


def require_owner() -> PlacedItem | None:
    """Like `find_owner`, but raises RuntimeError in a thread of the script that has no item."""
    item = find_owner()
    if item is None and threading.current_thread() is not threading.main_thread():
        raise RuntimeError(NO_ITEM)
    return item


def run_for(item: PlacedItem | None, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
    token = submitter.set(item)
    try:
        return function(*args, **kwargs)
    finally:
        submitter.reset(token)


@cache
def follow_threads() -> None:
    """Makes new threads and the tasks of executors remember their items."""
    start, submit = threading.Thread.start, ThreadPoolExecutor.submit

    @wraps(start)
    def start_for_item(thread: Any) -> None:
        thread._das_starter = find_owner()
        start(thread)

    @wraps(submit)
    def submit_for_item(executor: Any, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        # The threads that the executor starts here belong to no item.
        return run_for(None, submit, executor, run_for, find_owner(), function, *args, **kwargs)

    threading.Thread.start = start_for_item  # type: ignore[assignment]
    ThreadPoolExecutor.submit = submit_for_item  # type: ignore[assignment]
