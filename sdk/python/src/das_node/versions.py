"""Compares the package versions of a worker in a sandbox and its client. Both sides use this module."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Mapping
from functools import cache

from . import worker
from .errors import VersionMismatch

# The file of a bundle with the versions of the client.
VERSIONS = 'das_versions.json'
IMPORT_HINT = "a sandbox has only the node's packages: use Cluster(venv=…) or Cluster(modules=[…]), or sandbox=False"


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


class SandboxGuard:
    """Surrounds each step of a call. Raises `VersionMismatch` after a step, and adds a hint to a failed import."""

    def __init__(self, expected: Mapping[str, str]) -> None:
        self._expected = expected
        self._module_count = 0
        self._differences: list[str] = []

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if self._module_count != len(sys.modules):
            self._module_count = len(sys.modules)
            self._differences = [
                f'{name} is {self._expected[name]} here, but {version} on {worker.node}'
                for name, version in list_versions().items()
                if self._expected.get(name, version) != version
            ]
        if self._differences:
            hint = 'install the same versions, choose an environment with Cluster(venv=…), or use sandbox=False'
            raise VersionMismatch('; '.join(self._differences), hint=hint)
        if isinstance(error, ModuleNotFoundError) and IMPORT_HINT not in str(error):
            error.msg = f'{error.msg} in {sys.executable} on {worker.node}; {IMPORT_HINT}'
            error.args = (error.msg,)


def create_guard() -> SandboxGuard:
    """Returns the guard for the bundle that contains this module."""
    with open(os.path.join(os.path.dirname(os.path.dirname(__file__)), VERSIONS), 'rb') as file:
        return SandboxGuard(json.load(file))
