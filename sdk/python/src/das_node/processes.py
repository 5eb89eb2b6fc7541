"""Watches the process of a node on this machine."""

from __future__ import annotations

import os
import select
import sys
from collections.abc import Callable
from contextlib import suppress


class Process:
    """A process of this user. On Linux 5.3 and newer, a later process with the same ID is not mistaken for it."""

    def __init__(self, pid: int) -> None:
        self._pid = pid
        self._handle: int | None = None
        if sys.platform == 'linux':
            # An interpreter that was built for older kernels lacks the function.
            with suppress(OSError, AttributeError):
                self._handle = os.pidfd_open(pid)

    def __del__(self, close: Callable[[int], None] = os.close) -> None:
        # A `finalize` would close the handle at exit, while the last calls still need it.
        if self._handle is not None:
            close(self._handle)

    def is_running(self) -> bool:
        if self._handle is not None:
            poll = select.poll()
            poll.register(self._handle, select.POLLIN)
            return not poll.poll(0)
        try:
            os.kill(self._pid, 0)
        except OSError:
            return False
        return True
