"""Runs in a worker in place. Imports the modules of the project with the text that the client has sent.

Each module has its real path in `__file__` and `__path__`, so it finds the files next to it.
"""

from __future__ import annotations

import json
import linecache
import os
import sys
from collections.abc import Mapping, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import decode_source, spec_from_file_location
from types import CodeType

# The file of a bundle that maps the usual name of a module's file, such as `package/module.py`, to its real path.
ORIGINS = 'das_origins.json'
BUNDLE_FOLDER = os.path.dirname(os.path.dirname(__file__))


def to_frozen_name(name: str) -> str:
    """Returns the path of a module's text in a bundle. The cluster would parse `*.py` with the Python of a node."""
    return f'das-frozen/{name}.txt'


class FrozenLoader(SourceFileLoader):
    """Takes the code from a file of the bundle, and everything else from the real folder."""

    def __init__(self, name: str, origin: str, frozen: str) -> None:
        super().__init__(name, origin)
        self._frozen = frozen

    def get_source(self, fullname: str) -> str:
        return decode_source(self.get_data(self._frozen))

    def get_code(self, fullname: str) -> CodeType:
        text = self.get_source(fullname)
        # Without a modification time, tracebacks show these lines, even if the real file has changed.
        linecache.cache[self.path] = (len(text), None, text.splitlines(True), self.path)
        return compile(text, self.path, 'exec', dont_inherit=True)


class FrozenFinder:
    """Finds the modules whose text is in the bundle in `folder`. Python finds all others as usual."""

    def __init__(self, folder: str, origins: Mapping[str, str]) -> None:
        self._folder = folder
        self._origins = origins

    def find_spec(self, name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
        stem = name.replace('.', '/')
        file = next((file for file in (f'{stem}/__init__.py', f'{stem}.py') if file in self._origins), None)
        if file is None:
            return None
        origin = self._origins[file]
        # A compiled extension takes precedence over the source next to it, and a package can change its `__path__`.
        usual = PathFinder.find_spec(name, path) if path else None
        if usual and usual.origin and os.path.abspath(usual.origin) != origin:
            return None
        loader = FrozenLoader(name, origin, os.path.join(self._folder, to_frozen_name(file)))
        return spec_from_file_location(name, origin, loader=loader)


def install_finder(folder: str = BUNDLE_FOLDER) -> None:
    """Makes all later imports of this process use the texts of the bundle in `folder`."""
    with open(os.path.join(folder, ORIGINS), 'rb') as file:
        finder = FrozenFinder(folder, json.load(file))
    # Built-in modules keep their precedence.
    sys.meta_path.insert(sys.meta_path.index(PathFinder), finder)
