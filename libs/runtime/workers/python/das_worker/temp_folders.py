"""Gives each run of a command an empty TMPDIR. Most commands leave it empty, so the next run can use the same one."""

from __future__ import annotations

import contextlib
import itertools
import os

from das_sandbox.remove_folder import remove_folder


class TempFolders:
    """`is_wanted`: False if the job has its own environment or its own value for TMPDIR, which then stays unchanged."""

    def __init__(self, is_wanted: bool) -> None:
        self._root = os.environ.get('TMPDIR', '')
        # The user account of the worker possibly cannot access its folder by the absolute path.
        self._is_active = is_wanted and os.access(self._root, os.W_OK)
        self._numbers = itertools.count()
        self._free: list[str] = []

    def take(self) -> dict[str, str]:
        """Returns the variable that names an empty folder, which no other run uses. Raises OSError."""
        if not self._is_active:
            return {}
        if self._free:
            return {'TMPDIR': self._free.pop()}
        # The name is short, because the path of a Unix socket has at most 107 bytes.
        folder = os.path.join(self._root, '.tmp%d' % next(self._numbers))
        os.mkdir(folder, 0o700)
        return {'TMPDIR': folder}

    def release(self, env: dict[str, str]) -> None:
        """Deletes the files of a run that has ended. Any thread may call this."""
        if not self._is_active:
            return
        folder = env['TMPDIR']
        with contextlib.suppress(OSError):
            if not os.listdir(folder) and os.access(folder, os.W_OK | os.X_OK):
                return self._free.append(folder)
        remove_folder(folder)
