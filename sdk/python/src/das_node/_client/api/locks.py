"""Locks of the cluster for a process that is not a worker."""

from __future__ import annotations

import time
import uuid
from collections.abc import Iterator
from contextlib import closing, contextmanager
from urllib.parse import quote

from das_node.errors import LockLost, LockTimeout, Refused

from .connection import Connection
from .discovery import find_cluster
from .models import LockView

# Time for which one request waits for a lock (s). It is shorter than the deadline of a request.
WAIT_STEP = 10


class ClientLock:
    """One lock. Its token makes each request safe to repeat."""

    def __init__(self, connection: Connection, name: str, ttl: float) -> None:
        self.name = name
        self.fence = 0
        self._connection = connection
        self._ttl = ttl
        self._token = uuid.uuid4().hex
        self._path = f'/v1/locks/{quote(name, safe="")}'

    def acquire(self, wait: float) -> None:
        deadline = time.monotonic() + wait
        while True:
            try:
                self.fence = self._request(self._ttl, min(max(deadline - time.monotonic(), 0), WAIT_STEP))
                return
            except LockTimeout:
                if time.monotonic() >= deadline:
                    raise

    def renew(self, ttl: float | None = None) -> None:
        try:
            if self._request(ttl or self._ttl, 0) == self.fence:
                return
        except LockTimeout:
            pass
        raise LockLost(f'the lock {self.name} has expired', code='LOCK_LOST')

    def release(self) -> None:
        self._connection.request('DELETE', f'{self._path}?token={self._token}')

    def _request(self, ttl: float, wait: float) -> int:
        try:
            view: LockView = self._connection.call('PUT', self._path, {'token': self._token, 'ttl': ttl, 'wait': wait})
        except Refused as error:
            if error.code == 'LOCK_HELD':
                raise LockTimeout(error.args[0], problem=error.problem) from None
            raise
        return view['fence']


@contextmanager
def hold_lock(name: str, ttl: float, wait: float) -> Iterator[ClientLock]:
    """Holds a lock of the cluster that `Cluster()` would find."""
    with closing(Connection(find_cluster())) as connection:
        lock = ClientLock(connection, name, ttl)
        lock.acquire(wait)
        try:
            yield lock
        finally:
            lock.release()
