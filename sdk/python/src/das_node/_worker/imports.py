"""Makes the imports of a worker agree with those of its client.

In a workspace job, the modules of the project have the text that the client has sent, and their real paths in `__file__` and
`__path__`. In a sandbox, the versions of the packages are compared.
"""

from __future__ import annotations

import json
import linecache
import os
import sys
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import decode_source, spec_from_file_location
from types import CodeType, ModuleType, TracebackType

from das_node import worker
from das_node._transfer.bundle import BUNDLE_FOLDER, ORIGINS, VERSIONS, list_versions, to_frozen_name
from das_node.errors import VersionMismatch

from .file_guard import protect_files

IMPORT_HINT = "a sandbox has only the node's packages: use Cluster(venv=…) or Cluster(modules=[…]), or sandbox=False"


class FrozenLoader(SourceFileLoader):
    """Takes the code from a file of the bundle, and everything else from the real folder."""

    def __init__(self, name: str, origin: str, frozen: str) -> None:
        super().__init__(name, origin)
        self._frozen = frozen

    def exec_module(self, module: ModuleType) -> None:
        with protect_files(module):
            super().exec_module(module)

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


class SandboxGuard:
    """Surrounds each step of a call. Raises `VersionMismatch` after a step, and adds a hint to a failed import.

    `variables` is the guard of the worker, which raises `Fail` if a step has read a withheld environment variable.
    """

    def __init__(self, expected: Mapping[str, str], variables: AbstractContextManager[None] | None = None) -> None:
        self._variables = variables or nullcontext()
        self._expected = expected
        self._module_count = 0
        self._differences: list[str] = []

    def __enter__(self) -> None:
        self._variables.__enter__()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._variables.__exit__(kind, error, trace)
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
    variables = getattr(worker._das, '_variable_guard', None)
    if variables:
        worker._das._variable_guard = None
    with open(os.path.join(BUNDLE_FOLDER, VERSIONS), 'rb') as file:
        return SandboxGuard(json.load(file), variables)
