"""The folder for files that a script writes, if the job returns them. Each item has its own empty working directory."""

from __future__ import annotations

import json
import os
from contextlib import suppress
from contextvars import ContextVar

from das_sandbox.remove_folder import remove_folder

from .failures import read_only_folder
from .files import File

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from .heads import PartHead

# The folder of the current item, while several items run at once.
item_folder: ContextVar[str | None] = ContextVar('das_folder', default=None)


class OutputFolder:
    """`path`: the folder on disk, which the executor reads. `bundle`: the folder with the files of the job's code."""

    def __init__(self, path: str, bundle: str | None, view: memoryview) -> None:
        self._path = path
        self._view = view
        self.is_shared = False
        self._home = os.getcwd()
        self._bundle = [(name, os.path.join(bundle, name)) for name in os.listdir(bundle)] if bundle else []

    def begin(self, head: PartHead) -> None:
        """Deletes the files of the previous part, which the executor has already read. The executor must not delete
        them, because the script could replace a folder by a link during the deletion."""
        for name in os.listdir(self._path):
            folder = os.path.join(self._path, name)
            if not remove_folder(folder):
                # The item can run again in this worker, and must not find its old files.
                os.rename(folder, os.path.join(self._path, 'stuck-' + os.urandom(6).hex()))
        self.enter(head['from'])

    def enter(self, number: int, item: object = None) -> None:
        """Makes the folder of an item the working directory."""
        os.chdir(self.create(number, None))
        for name, target in self._bundle:
            if not os.path.lexists(name):
                os.symlink(target, name)
        self.create(number, item)

    def create(self, number: int, item: object) -> str:
        """Creates the folder of an item, and returns its path. If the item is a file in a subfolder, creates that
        subfolder, so that the script can write a result of the same name."""
        folder = os.path.join(self._path, str(number))
        os.makedirs(folder, exist_ok=True)
        files = [value for value in item.values() if isinstance(value, File)] if isinstance(item, dict) else []
        for file in files or [item]:
            parent = os.path.normpath(os.path.dirname(name_of(file)))
            if parent != '.' and not parent.startswith(('/', '..')):
                os.makedirs(os.path.join(folder, parent), exist_ok=True)
        return folder

    def share(self) -> LeftFiles:
        """Leaves the folder of the first item, because the items that run at once have one working directory."""
        os.chdir(self._home)
        self.is_shared = True
        return LeftFiles()

    def end(self) -> None:
        os.chdir(self._home)
        self.is_shared = False

    def entering(self, call: Callable[[object], Any]) -> Callable[[object], Any]:
        """Returns a function that enters the folder of the current item and then calls `call`."""

        def enter_and_call(item: object) -> Any:
            self.enter(self._view[0], item)
            return call(item)

        return enter_and_call


def find_output_dir(output: OutputFolder | None) -> str:
    """Returns the folder whose files belong to the current item. Raises RuntimeError in a thread of no item."""
    folder = item_folder.get() if output and output.is_shared else os.getcwd()
    if folder is None:
        raise RuntimeError('das.output_dir: this thread belongs to no item; call it in map, and pass the path')
    return folder


def link_files(folder: str | None, into: str) -> None:
    """Creates links in the folder `into` to the files and folders of a bundle."""
    if not folder:
        return
    for name in os.listdir(folder):
        link = os.path.join(into, name)
        if not os.path.lexists(link):
            os.symlink(os.path.join(folder, name), link)


def enter_read_only_folder() -> None:
    """Changes to a read-only folder with links to the same files. The first folder stays writable, because it is also
    HOME and TMPDIR."""
    folder, names = '.das-read-only', os.listdir()
    os.mkdir(folder)
    for name in names:
        os.symlink(os.path.join(os.pardir, name), os.path.join(folder, name))
    os.chmod(folder, 0o500)
    os.chdir(folder)


def name_of(item: object) -> str:
    """Returns the name of an item that is a file, or an empty text."""
    if isinstance(item, bytes) and item.startswith(b'{"name":'):
        item = json.loads(item)
    name = item.get('name') if isinstance(item, dict) else ''
    return name if isinstance(name, str) else ''


class LeftFiles:
    """Finds files that a script has left in its first working directory. They are deleted with the worker."""

    def __init__(self) -> None:
        self._folder = os.getcwd()
        # The user account of the worker possibly cannot access the folder by its absolute path.
        self._known = set(os.listdir('.'))

    def forget(self) -> None:
        """The files that exist now no longer count as new."""
        try:
            self._known = set(os.listdir(self._folder))
        except OSError:
            # `find` cannot read the folder either.
            return

    def remove(self) -> str | None:
        """If `find` reports a name, deletes the new files and folders that are not hidden, and returns that name."""
        found = self.find()
        for name in () if found is None else set(os.listdir(self._folder)) - self._known:
            path = os.path.join(self._folder, name)
            if not name.startswith('.'):
                with suppress(OSError):
                    (remove_folder if os.path.isdir(path) and not os.path.islink(path) else os.remove)(path)
        return found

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


def find_left_file(left_files: LeftFiles) -> str | None:
    """If the working directory is read-only, the files in HOME are meant to be temporary."""
    return None if read_only_folder else left_files.find()
