"""Helpers for functions that run both in a worker and on your own machine.

In a call, `worker.job` is the ID of the job, and `worker.node` names the machine. Outside a call, both are None.
A call can also use the other helpers that scripts get with `import das`, such as `worker.attempt`.
"""

from __future__ import annotations

import sys
from contextlib import AbstractContextManager
from typing import Any, Protocol

from .errors import DasError
from .errors import LockError as LockError
from .errors import LockLost as LockLost
from .errors import LockTimeout as LockTimeout

# An unrelated package on PyPI is also called `das`, so the name alone proves nothing.
_das: Any = sys.modules['das'] if hasattr(sys.modules.get('das'), 'output_dir') else None
# The running items that an earlier job may have begun, which the cluster does not know. They count for the whole
# process, so that the threads of a call get the same answer.
_resent_items: list[str] = []


class Lock(Protocol):
    """A lock that is held. `fence` increases with every new holder of its name."""

    name: str
    fence: int

    def renew(self, ttl: float | None = None) -> None:
        """Keeps the lock for another `ttl` seconds. Raises `LockLost` if the lock has expired."""


if _das:
    # A function must be able to catch the errors of the worker, and the client must be able to unpickle them.
    for _name in ('LockError', 'LockTimeout', 'LockLost'):
        globals()[_name] = getattr(_das, _name)
        globals()[_name].__module__ = __name__


def is_worker() -> bool:
    """Returns whether this process is a worker."""
    return _das is not None


def progress(share: float | None = None) -> None:
    """Reports that the call is making progress. Does nothing outside a worker."""
    if _das:
        _das.progress(share)


def cancelled() -> bool:
    """Returns whether the call was cancelled. Its process is killed half a second later."""
    return bool(_das and _das.cancelled())


def is_repeat() -> bool:
    """Returns whether the call may have run before, and may have had its effects. False outside a worker."""
    return bool(_resent_items or getattr(_das, 'is_repeat', False))


def lock(name: str, ttl: float = 30, wait: float = 60) -> AbstractContextManager[Lock]:
    """Returns a lock with one holder in the whole cluster, for a `with` block.

    It expires after `ttl` seconds. If it is not free within `wait` seconds, the block raises `LockTimeout`.
    """
    if _das:
        held: AbstractContextManager[Lock] = _das.lock(name, ttl, wait)
        return held
    from ._client.api.locks import hold_lock

    return hold_lock(name, ttl, wait)


def put(data: bytes | memoryview | str) -> str:
    """Stores bytes or a file as an object of the job, and returns its SHA-256. Only in a worker."""
    if not _das:
        raise DasError('put works only in a worker', hint='use Cluster.put')
    return str(_das.put(data))


def __getattr__(name: str) -> Any:
    if _das and not name.startswith('_'):
        return getattr(_das, name)
    if name == 'params':
        return {}
    if name in ('job', 'node', 'part', 'attempt', 'traceparent'):
        return None
    raise AttributeError(f'module {__name__!r} has no attribute {name!r} outside a worker')
