"""Marks the processes of a local worker, which has neither a user ID nor a PID namespace of its own. A daemon leaves
the session of the worker, and `env -i` removes the mark from its environment. But each process inherits its resource
limits. Linux has not enforced the limit of file locks since 2.4.25, so that limit can hold a mark."""

from __future__ import annotations

import contextlib
import functools
import hashlib
import resource

# The module `resource` has no name for this limit.
RLIMIT_LOCKS = 10


@functools.lru_cache(maxsize=1)
def to_number(mark: str) -> int:
    return int.from_bytes(hashlib.sha256(mark.encode()).digest()[:7], 'big')


def set_mark(pid: int, mark: str) -> None:
    """Marks a process and its later children. Does nothing if it has exited, or if its hard limit is too low."""
    with contextlib.suppress(OSError, ValueError, AttributeError):
        _, hard = resource.prlimit(pid, RLIMIT_LOCKS)
        resource.prlimit(pid, RLIMIT_LOCKS, (to_number(mark), hard))


def has_mark(pid: int, mark: str) -> bool:
    """Returns False for a process that this user may not inspect, and on systems other than Linux."""
    try:
        return resource.prlimit(pid, RLIMIT_LOCKS)[0] == to_number(mark)
    except (OSError, AttributeError):
        return False
