"""Gives scripts the files of a job whose items are files."""

from __future__ import annotations

import base64
import codecs
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from contextlib import ExitStack

    from das_sandbox.json_types import JsonObject

    from .heads import ScriptHead

# Folder for small files. The worker creates such a file only if the script uses its path.
FOLDER = '.das-files'
# An empty folder between two items. On ext4, two renames take a fraction of the time of creating and deleting a folder.
SPARE = 'spare'


class File(dict):
    """An item with the keys `name` and `bytes`. The item is also a path, so that open() and most libraries accept it.
    `file['path']` is the path of a read-only file with the same base name, and `file['text']` the content of this file
    as text."""

    __slots__ = ('_content', '_mode', '_modified_ms', '_path', '_unavailable')

    def __init__(self, item: JsonObject, path: str, content: bytes | None) -> None:
        super().__init__(name=item['name'], bytes=item['bytes'])
        self._path, self._content, self._unavailable = path, content, item.get('unavailable')
        self._mode, self._modified_ms = 0o555 if item.get('executable') else 0o444, item.get('modifiedMs')

    def __missing__(self, key: str) -> str:
        if key == 'path':
            return self.__fspath__()
        if key != 'text':
            raise KeyError(key)
        if self._content is not None:
            return decode(self._content)
        with open(self, 'rb') as file:
            return decode(file.read())

    def __fspath__(self) -> str:
        if self._unavailable is not None:
            raise OSError(self._unavailable)
        if self._content is not None and not os.path.exists(self._path):
            create_folder(os.path.dirname(self._path))
            with open(self._path, 'wb') as file:
                file.write(self._content)
            os.chmod(self._path, self._mode)
            if self._modified_ms is not None:
                os.utime(self._path, ns=(self._modified_ms * 1_000_000,) * 2)
            # The folder becomes read-only, like the folders of larger files. Otherwise a script that writes next to its
            # input would work only with small files, and its output would be lost.
            os.chmod(os.path.dirname(self._path), 0o555)
        return self._path


def decode(content: bytes) -> str:
    """Returns the text of a file, by the rules of `--input`: gzip is unpacked, and a byte order mark selects the
    encoding. Raises UnicodeDecodeError if the content is not text."""
    if content.startswith(b'\x1f\x8b\x08'):
        import gzip  # Most workers never need this module, so it must not delay their start.

        content = gzip.decompress(content)
    return content.decode('utf-16' if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else 'utf-8-sig')


class Files:
    """The files of the items. `folder`: the folder where the executor provides larger files, as `<number>/<base
    name>`."""

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._small = os.path.join(os.getcwd(), FOLDER)
        self._last = None
        # Whether the executor keeps a file for the last item alone.
        self.is_provided = False

    def create_own_folder(self) -> str:
        """Creates the folder for small files in advance, and returns its path. Raises OSError."""
        os.makedirs(self._small, exist_ok=True)
        return self._small

    def open(self, number: int, item: JsonObject) -> JsonObject:
        """Returns the file of an item. Deletes the file of the previous item, unless the executor has fetched that
        file."""
        if self._last is not None:
            remove(self._last)
            self._last = None
        self.is_provided = 'object' in item
        if 'path' in item:
            return File(item, item['path'], None)
        where = os.path.join(str(number), item['name'].rpartition('/')[2])
        if 'object' in item or 'unavailable' in item:
            return File(item, os.path.join(self._folder, where), None)
        self._last = os.path.join(self._small, where)
        return File(item, self._last, self._read_small(item))

    def _read_small(self, item: JsonObject) -> bytes:
        """Returns the content of a small file. It is in the item, or in a file with the content of several items."""
        if 'batch' not in item:
            return item['text'].encode() if 'text' in item else base64.b64decode(item['base64'])
        batch = os.open(f'{self._folder}/{item["batch"]}', os.O_RDONLY)
        try:
            return os.pread(batch, item['bytes'], item['offset'])
        finally:
            os.close(batch)

    def keep_last(self, cleanup: ExitStack) -> None:
        """Keeps the file of the last item until `cleanup` is closed, even if later items open their files."""
        if self._last is not None:
            cleanup.callback(remove, self._last)
            self._last = None


def create_folder(folder: str) -> None:
    try:
        os.rename(os.path.join(os.path.dirname(folder), SPARE), folder)
    except OSError:
        os.makedirs(folder, exist_ok=True)


def remove(path: str) -> None:
    folder = os.path.dirname(path)
    try:
        os.chmod(folder, 0o700)
        os.unlink(path)
        if not os.listdir(folder):
            os.rename(folder, os.path.join(os.path.dirname(folder), SPARE))
    except OSError:
        # The script has not used the path, or has changed the folder.
        pass


def open_files(head: ScriptHead) -> Files | None:
    """Returns the files of the job, or None if its items are not files."""
    return Files(head['files']) if 'files' in head else None
