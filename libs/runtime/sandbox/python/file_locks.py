"""Lock files that only one process of a user can hold at a time. They are safe in folders where other users may write.
The kernel releases a lock when its holder exits."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

LOOK_S = 0.01


def folder(other: str) -> str:
    """Returns the folder for lock files: for root, a folder that all processes of the machine share, otherwise
    `other`."""
    return '/run' if os.access('/run', os.W_OK) else other


def hold(path: str) -> int | None:
    """Tries to lock a file. Returns a handle, or None if another process has the lock. Raises OSError if the file
    cannot be used, for example because another user owns it."""
    handle = os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
    try:
        facts = os.fstat(handle)
        if facts.st_uid != os.geteuid() or facts.st_mode & 0o077:
            raise OSError(errno.EEXIST, 'another user could hold the lock', path)
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        # The previous holder may have deleted the file after it was opened here. A lock on a deleted file is useless.
        if facts.st_ino == os.stat(path).st_ino:
            return handle
    except (BlockingIOError, FileNotFoundError):
        pass
    except OSError:
        os.close(handle)
        raise
    os.close(handle)
    return None


def free(path: str, handle: int) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    os.close(handle)


@contextlib.contextmanager
def held(path: str, most_s: float) -> Iterator[None]:
    """Holds the lock for a `with` block. Raises OSError if the file cannot be used, or if the lock is not free within
    `most_s` seconds."""
    until = time.monotonic() + most_s
    handle = hold(path)
    while handle is None:
        if time.monotonic() > until:
            raise OSError(errno.ETIMEDOUT, 'another process has held the lock for too long', path)
        time.sleep(LOOK_S)
        handle = hold(path)
    try:
        yield
    finally:
        free(path, handle)
