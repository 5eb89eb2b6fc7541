"""The names that the kernel keeps for one part (ADR 27). Without them, each use of a path of the work costs a request
for each of its names."""

from __future__ import annotations

import _thread
import contextlib
import os

from . import protocol as fuse

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .node import Node


class KeptNames:
    """`is_permitted`: no process uses the mount between two parts. Otherwise, the kernel could store the answer to an
    old request after the expiry of its name."""

    def __init__(self, device: int, is_permitted: bool) -> None:
        self._device, self._is_permitted = device, is_permitted
        self._can_expire = False
        self._names: set[tuple[int, str]] = set()
        self.is_expiring = False
        # Becomes readable when an expiry has ended.
        self.signal, self._signal_writer = os.pipe()

    def accept_kernel(self, init: bytes) -> None:
        """An older kernel would remove a name instead, and so unmount what lies below it."""
        self._can_expire = fuse.can_expire_names(init)

    def keep(self, folder: Node, name: str) -> bool:
        """Returns whether the kernel may keep a name until the next part begins."""
        if self._is_permitted and self._can_expire:
            self._names.add((folder.number, name))
            return True
        return False

    def begin_expiry(self) -> None:
        """Makes the kernel look up each name again. A notice needs the lock of its folder, and the holder of that lock
        can be waiting for the daemon. So a thread sends the notices."""
        names, self._names, self.is_expiring = self._names, set(), True
        if names:
            _thread.start_new_thread(self._expire, (names,))
        else:
            self._expire(names)

    def end_expiry(self) -> None:
        """Is called when `signal` is readable. Raises EOFError if a name could have stayed, which ends the mount."""
        self.is_expiring = False
        if os.read(self.signal, 1) != b'.':
            raise EOFError

    def _expire(self, names: set[tuple[int, str]]) -> None:
        outcome = b'!'
        try:
            for folder, name in names:
                # The kernel has already dropped the name or its folder.
                with contextlib.suppress(FileNotFoundError):
                    os.write(self._device, fuse.pack_name_expiry(folder, name))
            outcome = b'.'
        finally:
            os.write(self._signal_writer, outcome)
