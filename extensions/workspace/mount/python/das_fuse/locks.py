"""The locks of `flock` and `fcntl` between the processes of one worker. The kernel could keep them, but then the FUSE server
would not learn of them."""

from __future__ import annotations

import contextlib
import errno
import fcntl
from collections import namedtuple

from .outcomes import Blocked, Failure

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .node import Node

# `end` is the last byte. The module `typing` would slow down the start of each worker.
Lock = namedtuple('Lock', 'handle owner start end kind pid is_flock')


class Locks:
    def __init__(self) -> None:
        self._held: dict[Node, list[Lock]] = {}
        self._has_released = False

    def take_release(self) -> bool:
        """Returns whether a lock was released since the last call."""
        has_released, self._has_released = self._has_released, False
        return has_released

    def find_conflict(self, node: Node, lock: Lock) -> Lock | None:
        others = [one for one in self._held.get(node, ()) if one.owner != lock.owner and overlap(one, lock)]
        return next((one for one in others if fcntl.F_WRLCK in (one.kind, lock.kind)), None)

    def set(self, node: Node, lock: Lock, may_wait: bool) -> None:
        """Replaces the locks that the owner has in the range. Raises Blocked or Failure if another owner prevents it."""
        if lock.is_flock:
            # As in Linux, a conversion first gives up the old lock. Otherwise two readers would wait for each other.
            self._unlock(node, lock)
        if lock.kind != fcntl.F_UNLCK and self.find_conflict(node, lock):
            raise Blocked if may_wait else Failure(errno.EAGAIN)
        self._unlock(node, lock)
        if lock.kind != fcntl.F_UNLCK:
            self._held.setdefault(node, []).append(lock)

    def drop(self, node: Node, owner: int | None = None, handle: int | None = None) -> None:
        """Releases the locks of a process that closes the file, or those of a handle that has no descriptor left."""
        for one in list(self._held.get(node, ())):
            if one.handle == handle or (one.owner == owner and not one.is_flock):
                self._unlock(node, one)

    def _unlock(self, node: Node, lock: Lock) -> None:
        kept: list[Lock] = []
        for one in self._held.pop(node, ()):
            if one.owner == lock.owner and overlap(one, lock):
                self._has_released = True
                rests = (one._replace(end=lock.start - 1), one._replace(start=lock.end + 1))
                kept += [rest for rest in rests if rest.start <= rest.end]
            else:
                kept.append(one)
        if kept:
            self._held[node] = kept


def list_kernel_locks() -> set[int]:
    """Returns the inodes with an exclusive `flock` on devices such as the mount. The kernel keeps those of folders."""
    with contextlib.suppress(OSError), open('/proc/locks') as table:
        places = [line.split()[-3].split(':') for line in table if 'FLOCK' in line and 'WRITE' in line]
        return {int(place[2]) for place in places if place[0] == '00'}
    return set()


def overlap(one: Lock, other: Lock) -> bool:
    return one.is_flock == other.is_flock and one.start <= other.end and other.start <= one.end
