"""Gives a command in a sandbox real files for its items. The files of a bundle are links into a read-only folder, and
programs such as tar, gzip and stat treat a link differently from a file."""

from __future__ import annotations

import os
from contextlib import suppress

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable


class InputCopies:
    """The copies for one item in the working directory. `is_returned`: the job returns the files of this folder, and no
    other item uses it. All methods raise OSError."""

    def __init__(self, bundle: str, is_returned: bool) -> None:
        self._bundle, self._is_returned = bundle, is_returned
        self._folder = os.getcwd() if is_returned else '.'
        self._stamps: dict[str, tuple[int, ...]] = {}
        self._links: list[str] = []

    def add(self, values: Iterable[bytes | str]) -> None:
        """Copies each value that names a file of the bundle."""
        for name in {os.path.normpath(os.fsdecode(value)) for value in values}:
            source, path = os.path.join(self._bundle, name), os.path.join(self._folder, name)
            if name.startswith(('/', '../')) or not os.path.isfile(source):
                continue
            self._open_folders(name)
            if os.path.islink(path):
                copy_over(source, path)
                self._stamps[name] = read_stamp(path)

    def close(self) -> None:
        """Removes all that the item has not written. In a shared folder, the next item finds links again."""
        for name, stamp in self._stamps.items():
            path = os.path.join(self._folder, name)
            with suppress(OSError):
                if not self._is_returned or read_stamp(path) == stamp:
                    os.remove(path)
            if not self._is_returned:
                with suppress(OSError):
                    os.symlink(os.path.join(self._bundle, name), path)
        for path in self._links if self._is_returned else ():
            if os.path.islink(path):
                os.remove(path)

    def _open_folders(self, name: str) -> None:
        """Replaces each link to a folder above a file by a folder of links, in which the item can write."""
        parts = name.split('/')
        for depth in range(1, len(parts)):
            source, path = (os.path.join(root, *parts[:depth]) for root in (self._bundle, self._folder))
            if not os.path.islink(path):
                continue
            os.remove(path)
            os.mkdir(path)
            for entry in os.listdir(source):
                self._links.append(os.path.join(path, entry))
                os.symlink(os.path.join(source, entry), self._links[-1])


def copy_over(source: str, path: str) -> None:
    import shutil

    os.remove(path)
    shutil.copyfile(source, path)
    os.chmod(path, os.stat(source).st_mode & 0o777 | 0o200)
    # A write within the same tick of the clock must change the stamp too.
    os.utime(path, ns=(0, os.stat(path).st_mtime_ns - 10**9))


def read_stamp(path: str) -> tuple[int, ...]:
    facts = os.lstat(path)
    return facts.st_ino, facts.st_size, facts.st_mtime_ns
