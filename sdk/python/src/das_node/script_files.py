"""Finds the kind of code in a path, by the same rules as the cluster."""

from __future__ import annotations

from importlib.util import decode_source
from pathlib import Path
from typing import NamedTuple

JAVASCRIPT_SUFFIXES = ('.js', '.mjs', '.cjs', '.ts', '.mts', '.cts')
SCRIPT_SUFFIXES = ('.py', *JAVASCRIPT_SUFFIXES)
# The names that the script of a folder can have, in the order of preference.
ENTRY_STEMS = ('main', 'job', '__main__', 'index')
ARCHIVE_SIGNATURES = (b'PK\x03\x04', b'PK\x05\x06', b'\x1f\x8b')


class Script(NamedTuple):
    """The text of a script. `filename` is relative to `folder`."""

    folder: Path
    filename: str
    language: str
    text: str


def is_archive(path: Path) -> bool:
    """Returns whether a file is a zip or tar archive."""
    head = _read_head(path)
    return head.startswith(ARCHIVE_SIGNATURES) or head[257:262] == b'ustar'


def read_script(path: Path, entry: str | None) -> Script:
    """Returns a script, or the script of a folder. Raises `ValueError` if the choice is not clear, and `OSError`."""
    if entry and not path.is_dir():
        raise ValueError(f'entry= names a file in a folder or an archive, but {path} is a script')
    folder, filename = (path, entry or _choose_entry(path)) if path.is_dir() else (path.parent, path.name)
    data = (folder / filename).read_bytes()
    if filename.lower().endswith(JAVASCRIPT_SUFFIXES):
        return Script(folder, filename, 'javascript', data.decode())
    return Script(folder, filename, 'python', decode_source(data))


def _choose_entry(folder: Path) -> str:
    scripts = [path.name for path in folder.iterdir() if path.suffix in SCRIPT_SUFFIXES and path.name[0] != '.']
    preferred = [stem + suffix for stem in ENTRY_STEMS for suffix in SCRIPT_SUFFIXES if stem + suffix in scripts]
    if not preferred and len(scripts) != 1:
        raise ValueError(f'it is not clear which file of {folder} is the script. Name it with entry=…')
    return (preferred or scripts)[0]


def _read_head(path: Path) -> bytes:
    if not path.is_file():
        return b''
    with open(path, 'rb') as file:
        return file.read(262)
