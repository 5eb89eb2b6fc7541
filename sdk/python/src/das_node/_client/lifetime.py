"""Resets objects after a `fork`. Shuts pools down when their cluster is closed, and when the interpreter exits."""

from __future__ import annotations

import atexit
import os
import sys
from collections.abc import Callable, Sequence
from typing import Protocol
from weakref import WeakSet


class Resettable(Protocol):
    def _reset(self) -> None: ...


_resettables: WeakSet[Resettable] = WeakSet()


def reset_now_and_after_fork(target: Resettable) -> None:
    """Calls `target._reset()` now, and in every child process for as long as the object exists.

    The child of a `fork` has the sockets and locks of its parent, but none of its threads.
    """
    target._reset()
    _resettables.add(target)


def _reset_all() -> None:
    for target in list(_resettables):
        target._reset()


if hasattr(os, 'register_at_fork'):
    os.register_at_fork(after_in_child=_reset_all)


class Stoppable(Protocol):
    """The methods of a pool that this module calls."""

    def close(self) -> None: ...
    def join(self) -> None: ...
    def abort(self) -> None: ...


all_pools: WeakSet[Stoppable] = WeakSet()
is_exiting = False
_last_steps: list[Callable[[], None]] = []


def call_after_pools(step: Callable[[], None]) -> None:
    """Calls a function at the exit of the interpreter, after the last call of all pools."""
    _last_steps.append(step)


@atexit.register
def _finish_at_exit() -> None:
    """Waits for the submitted calls, like the executors of the standard library. After Ctrl-C, stops them instead."""
    global is_exiting
    is_exiting = True
    is_interrupted = isinstance(getattr(sys, 'last_value', None), KeyboardInterrupt) and not hasattr(sys, 'ps1')
    try:
        shut_down(list(all_pools), abort=is_interrupted)
    finally:
        for step in _last_steps:
            step()


def shut_down(pools: Sequence[Stoppable], *, abort: bool = False) -> None:
    """Closes pools and waits for their calls. With `abort`, or at Ctrl-C, stops the calls."""
    for pool in pools:
        pool.close()
    try:
        for pool in () if abort else pools:
            pool.join()
    except KeyboardInterrupt:
        abort = True
        raise
    finally:
        for pool in pools if abort else ():
            pool.abort()
