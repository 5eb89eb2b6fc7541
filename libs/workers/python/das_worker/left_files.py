"""Finds files that a script has left in its first working directory. They are deleted with the worker."""

from __future__ import annotations

import os


class LeftFiles:
    def __init__(self) -> None:
        self._folder = os.getcwd()
        # The user account of the worker possibly cannot access the folder by its absolute path.
        self._known = set(os.listdir('.'))

    def find(self) -> str | None:
        """Returns the name of one new file or folder, or None. Hidden files, temporary files, empty folders and the
        links to the files of a bundle do not count."""
        try:
            with os.scandir(self._folder) as entries:
                for entry in entries:
                    is_new = not (
                        entry.name in self._known or entry.name.startswith(('.', 'tmp')) or entry.is_symlink()
                    )
                    if is_new and (entry.is_file() or (entry.is_dir() and os.listdir(entry.path))):
                        return os.fsencode(entry.name).decode('utf-8', 'replace')
        except OSError:
            pass
        return None
