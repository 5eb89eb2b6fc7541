"""Detects a hard link or a rename that leaves a shared folder of software (ADR 27). The kernel would answer it with
EXDEV before a daemon sees it, and a program can hide that error."""

from __future__ import annotations

import os
import struct

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

# The numbers of each call on x86_64 and aarch64, and whether it has descriptors of folders. -1 is no call.
MOVES = {
    'link': ((86, -1), False),
    'rename': ((82, -1), False),
    'linkat': ((265, 37), True),
    'renameat': ((264, 38), True),
    'renameat2': ((316, 276), True),
}
AT_FDCWD, AT_SYMLINK_FOLLOW = -100, 0x400
PATH_BYTES_MAX, LINKS_MAX = 4096, 40


class Crossings:
    """`root`: the FUSE mount point. `processes`: its /proc. `folders`: the shared ones."""

    def __init__(self, root: str, processes: str, folders: Sequence[str]) -> None:
        self._root, self._processes, self._folders = root, processes, folders

    def crosses(self, thread: int, call: str, values: list[int]) -> bool:
        """Returns whether the two paths of a call lie in different mounts under the worker's root."""
        has_folders = MOVES[call][1]
        ends = [values[:2], values[2:4]] if has_folders else [[AT_FDCWD, value] for value in values[:2]]
        follows = call == 'linkat' and values[4] & AT_SYMLINK_FOLLOW != 0
        try:
            old, new = (self._read_path(thread, *end) for end in ends)
        except (OSError, OverflowError):
            # The call itself fails for the same reason.
            return False
        old = old if follows else os.path.dirname(old.rstrip('/'))
        return self._find_folder(old) != self._find_folder(os.path.dirname(new.rstrip('/')))

    def find_file(self, thread: int, path: str) -> str | None:
        """Returns the real path in the mount, if a path of a thread leads to a regular file."""
        real = self._resolve(self._complete(thread, AT_FDCWD, path))
        return real if os.path.isfile(self._root + real) else None

    def exists(self, thread: int, folder: int, pointer: int) -> bool:
        """Returns whether the path of a call certainly leads to an entry. Without a pointer, the descriptor counts."""
        try:
            path = self._read_path(thread, folder, pointer) if pointer else self._complete(thread, folder, '')
        except (OSError, OverflowError):
            return False
        return os.path.lexists(self._root + self._resolve(path))

    def read_text(self, thread: int, pointer: int) -> str:
        """Raises OSError or OverflowError."""
        with open('%s/%d/mem' % (self._processes, thread), 'rb', buffering=0) as memory:
            return os.fsdecode(os.pread(memory.fileno(), PATH_BYTES_MAX, pointer).partition(b'\0')[0])

    def _read_path(self, thread: int, folder: int, pointer: int) -> str:
        return self._complete(thread, folder, self.read_text(thread, pointer))

    def _complete(self, thread: int, folder: int, path: str) -> str:
        if path.startswith('/'):
            return path
        [handle] = struct.unpack('=i', struct.pack('=I', folder & 0xFFFFFFFF))
        start = os.readlink('%s/%d/' % (self._processes, thread) + ('cwd' if handle == AT_FDCWD else 'fd/%d' % handle))
        return start.removeprefix(self._root) + '/' + path

    def _find_folder(self, path: str) -> str | None:
        real = self._resolve(path) + '/'
        return next((folder for folder in self._folders if real.startswith(folder + '/')), None)

    def _resolve(self, path: str) -> str:
        """Follows links as the worker does, whose root folder is not the one of this process."""
        real, names, links = '', path.split('/')[::-1], 0
        while names and links <= LINKS_MAX:
            name = names.pop()
            if name in ('', '.', '..'):
                real = real.rpartition('/')[0] if name == '..' else real
                continue
            try:
                target = os.readlink('%s%s/%s' % (self._root, real, name))
            except OSError:
                real += '/' + name
                continue
            real, links = '' if target.startswith('/') else real, links + 1
            names += target.split('/')[::-1]
        return real
