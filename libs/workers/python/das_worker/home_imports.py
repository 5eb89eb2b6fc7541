"""Python lists each folder of `sys.path` at the first import. A copy may not list the home, so a script that lies there
could import nothing. A copy may ask whether a name exists, and this finder needs no more."""

from __future__ import annotations

import os
import sys
from importlib.machinery import FileFinder, ModuleSpec, all_suffixes
from importlib.util import spec_from_file_location


class ProbingFinder(FileFinder):
    """Finds the same modules as its base class. That class lets `pkgutil` recognize the finder of a folder."""

    def find_spec(self, fullname: str, target: object = None) -> ModuleSpec | None:
        base = os.path.join(self.path, fullname.rpartition('.')[2])
        is_folder = os.path.isdir(base)
        stems = [os.path.join(base, '__init__'), base] if is_folder else [base]
        for path in (stem + suffix for stem in stems for suffix in all_suffixes()):
            if os.path.isfile(path):
                return spec_from_file_location(fullname, path)
        if not is_folder:
            return None
        namespace = ModuleSpec(fullname, None)
        namespace.submodule_search_locations = [base]
        return namespace


def avoid_listing_home() -> None:
    """Gives the home a `ProbingFinder`, if it is on the module search path."""
    home = os.path.normpath(os.environ.get('HOME', '/'))
    if home in sys.path:
        sys.path_importer_cache[home] = ProbingFinder(home)
