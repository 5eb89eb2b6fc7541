"""The files of a job, with the digest under which the cluster stores them. The files `das_*` describe the others."""

from __future__ import annotations

import io
import os
import sys
from collections.abc import Mapping
from functools import cache

# The file of a bundle that maps the usual name of a module's file, such as `package/module.py`, to its real path.
ORIGINS = 'das_origins.json'
BUNDLE_FOLDER = os.path.dirname(os.path.dirname(os.path.dirname(__file__)))
# The file of a bundle with the versions of the client.
VERSIONS = 'das_versions.json'
ENTRY = 'das_session.py'


class Bundle:
    """Files by their relative path. `entry` is the script among them."""

    def __init__(self, files: Mapping[str, bytes], entry: str | None) -> None:
        # Workers import this module, but need neither `hashlib` nor `zipfile`.
        from hashlib import sha3_256, sha256

        self.files = dict(sorted(files.items()))
        self.entry = entry
        lines = (f'- {sha256(data).hexdigest()} {len(data)} {path}\n' for path, data in self.files.items())
        self.digest = sha3_256(f'das-bundle-1\n{"".join(lines)}'.encode()).hexdigest()

    def extend(self, newer: Bundle) -> Bundle:
        """Returns this bundle with the further files of a newer one. It takes the newer files `das_*`."""
        if newer is self or newer.files.keys() <= self.files.keys():
            return self
        own = {path: data for path, data in self.files.items() if not path.startswith('das_')}
        return Bundle({**newer.files, **own}, self.entry)

    def pack(self) -> bytes:
        """Returns a zip archive of the files."""
        import zipfile

        file = io.BytesIO()
        with zipfile.ZipFile(file, 'w') as archive:
            for path, data in self.files.items():
                archive.writestr(zipfile.ZipInfo(path), data)
        return file.getvalue()


def to_frozen_name(name: str) -> str:
    """Returns the path of a module's text in a bundle. The cluster would parse `*.py` with the Python of a node."""
    return f'das-frozen/{name}.txt'


def list_versions() -> dict[str, str]:
    """Returns the versions of the packages that this process has imported, without the standard library."""
    modules = {name: module for name, module in sys.modules.copy().items() if '.' not in name and name[:1] != '_'}
    return {name: version for name in sorted(modules) if (version := _find_version(name, modules[name]))}


def _find_version(name: str, module: object) -> str | None:
    try:
        # An ordinary access to an attribute would load a lazy module.
        attributes = object.__getattribute__(module, '__dict__')
    except AttributeError:
        return None
    file, version = attributes.get('__file__'), attributes.get('__version__')
    if not isinstance(file, str):
        return None
    folder = os.path.dirname(os.path.dirname(file) if '__path__' in attributes else file)
    if folder == os.path.dirname(os.__file__) or folder.endswith('lib-dynload'):
        return None
    return str(version) if isinstance(version, str) else _list_installed(folder).get(name.lower())


@cache
def _list_installed(folder: str) -> dict[str, str]:
    """Returns the versions in the names of the folders `NAME-VERSION.dist-info`. `importlib.metadata` is much slower."""
    names = os.listdir(folder) if os.path.isdir(folder) else []
    pairs = (name.removesuffix('.dist-info').partition('-') for name in names if name.endswith('.dist-info'))
    return {name.lower(): version for name, _, version in pairs}
