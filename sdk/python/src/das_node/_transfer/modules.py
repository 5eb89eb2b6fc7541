"""Finds the files that workers need in order to import the user's own modules."""

from __future__ import annotations

import dis
import os
import sys
import sysconfig
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from importlib import resources
from importlib.machinery import PathFinder
from importlib.util import find_spec
from operator import is_not
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, Literal, NamedTuple, Union

from .bundle import ENTRY, Bundle
from .private_files import refuse_private, select_environment_files, select_private
from .sources import list_specs

Modules = Union[Sequence[Union[ModuleType, str, Path]], Literal['auto']]
# Gets the files of a project by their names. Returns the text of the entry, and the other files of the bundle.
Arrange = Callable[[Mapping[str, Path]], tuple[bytes, Mapping[str, bytes]]]

OWN_PACKAGE = 'das_node'
# Each `submit` asks for the bundle. After a check of its files, the next one waits this time per file (s).
CHECK_PAUSE = 20e-6


class Cached(NamedTuple):
    """A bundle, with the state of the imports and files from which it was made."""

    key: object
    watched: list[Path]
    stamps: object
    described: Mapping[str, bytes]
    bundle: Bundle
    specs: list[object]


class Project:
    """The modules that a client sends. The unit is a top-level module, or a package with all its Python files.

    `list_included` is None outside a sandbox. A private file is then left out, because workers find it on the disk.
    """

    def __init__(
        self, modules: Modules, arrange: Arrange, list_included: Callable[[], Mapping[str, Path]] | None = None
    ) -> None:
        if isinstance(modules, (str, Path)) and modules != 'auto':
            raise TypeError(f"modules must be 'auto' or a list, such as [{modules!r}]")
        self._root = _find_root() if modules else None
        named = [] if modules == 'auto' else modules
        self._named = [path for module in named for path in _locate_named(module)]
        self._arrange = arrange
        self._list_included = list_included
        self._imported: set[str] = set()
        self._cached: Cached | None = None
        self._trusted_until = 0.0

    def get_bundle(
        self, code: Iterable[CodeType], describe_imports: Callable[[], Mapping[str, bytes]] = dict
    ) -> Bundle:
        """Returns the bundle for calls with this code. It is the same object while no module is added or changed.

        `describe_imports` returns further files, which change only if this process imports something.
        """
        self._imported.update(*map(list_imports, code))
        key, cached = (len(sys.modules), len(self._imported)), self._cached
        if cached is None or self._has_changed(cached):
            cached = self._read(key, describe_imports())
        elif cached.key != key:
            described = describe_imports()
            is_same = described == cached.described and self._find_units().issubset(cached.watched)
            cached = cached._replace(key=key) if is_same else self._read(key, described)
        self._cached = cached
        return cached.bundle

    def _has_changed(self, cached: Cached) -> bool:
        if time.monotonic() < self._trusted_until:
            return False
        self._trusted_until = time.monotonic() + CHECK_PAUSE * len(cached.watched)
        return cached.stamps != _stamp(cached.watched) or any(map(is_not, cached.specs, list_specs(cached.watched)))

    def _read(self, key: object, described: Mapping[str, bytes]) -> Cached:
        units, more = self._find_units(), (self._list_included or dict)()
        files = {**more, **{name: path for unit in units for name, path in self._select_files(unit, more)}}
        # The time of a folder changes if it gets a new file.
        watched = [*units, *files.values(), *{path.parent for name, path in more.items() if '/' in name}]
        stamps = _stamp(watched)
        entry, contents = self._arrange(files)
        bundle = Bundle({**contents, **described, **_read_own_files(), ENTRY: entry}, ENTRY)
        return Cached(key, watched, stamps, described, bundle, list_specs(watched))

    def _select_files(self, unit: Path, included: Mapping[str, Path]) -> list[tuple[str, Path]]:
        files = list(self._list_files(unit))
        private = set(select_private([path for _, path in files], unit))
        if self._list_included is None:
            return [(name, path) for name, path in files if path not in private]
        refuse_private(private, {*included.values(), *self._named})
        return files

    def _list_files(self, unit: Path) -> Iterable[tuple[str, Path]]:
        """A link can point to any file of the user. So it is followed out of the project only in a named module."""
        if unit in self._named or self._root is None:
            return list_files(unit, with_data=True)
        return [(name, path) for name, path in list_files(unit) if path.resolve().is_relative_to(self._root)]

    def _find_units(self) -> set[Path]:
        """Returns the named modules, the loaded modules of the project, and all that their functions may import."""
        root, units = self._root, set(self._named)
        if root is None:
            return units
        search = [os.path.abspath(folder) for folder in sys.path if _is_in_project(os.path.abspath(folder), root)]
        seen = {'__main__', OWN_PACKAGE}
        names = {name for name in list(sys.modules) if '.' not in name} | self._imported
        while names := names - seen:
            seen |= names
            found = [Path(path) for name in names for path in _locate(name, search) if _is_in_project(path, root)]
            units.update(found)
            names = {name for unit in found for _, file in list_files(unit) for name in _read_imports(file)}
        return units


def list_files(unit: Path, with_data: bool = False) -> Iterator[tuple[str, Path]]:
    """Yields the files of a module or a folder, each with its path in a bundle.

    Omits hidden files, caches, and what cannot be read as a file, such as pipes and broken links.
    """
    if not unit.is_dir():
        if unit.exists():
            yield unit.name, unit
        return
    for path in _walk_files(unit):
        if path.name[0] != '.' and (with_data or path.name.endswith('.py')) and path.is_file():
            yield path.relative_to(unit.parent).as_posix(), path


def _walk_files(root: Path) -> Iterator[Path]:
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if name[0] != '.' and name not in ('__pycache__', 'node_modules')]
        if 'pyvenv.cfg' in files:
            folders.clear()
        else:
            yield from (Path(folder, name) for name in files)


def list_included(paths: Sequence[Path], root: Path) -> dict[str, Path]:
    """Returns the files of `include=` by their paths relative to `root`. Raises `ValueError` for a path outside it."""
    for path in paths:
        if not path.is_relative_to(root):
            raise ValueError(f'include= cannot send {path} to a sandbox, because it is outside {root}. Use read=…')
    files = {file.relative_to(root).as_posix(): file for path in paths for _, file in list_files(path, with_data=True)}
    # Data is not searched, because a false match would stop the job.
    refuse_private(select_environment_files(files.values()), paths)
    return files


@lru_cache(maxsize=1024)
def list_imports(code: CodeType) -> frozenset[str]:
    """Returns the top-level modules that code imports, also inside its functions."""
    names = {step.argval.partition('.')[0] for step in dis.get_instructions(code) if step.opname == 'IMPORT_NAME'}
    nested = (list_imports(constant) for constant in code.co_consts if isinstance(constant, CodeType))
    return frozenset(names.union(*nested) - {''})


def _read_imports(file: Path) -> frozenset[str]:
    try:
        return _parse_imports(file.read_bytes())
    except (OSError, SyntaxError, ValueError):
        # The cluster reports a syntax error with its file and line.
        return frozenset()


@lru_cache(maxsize=1024)
def _parse_imports(source: bytes) -> frozenset[str]:
    return list_imports(compile(source, '<module>', 'exec', dont_inherit=True))


@lru_cache(maxsize=1)
def _read_own_files() -> dict[str, bytes]:
    return dict(_read_package(resources.files(OWN_PACKAGE), OWN_PACKAGE))


def _read_package(folder: Any, name: str) -> Iterator[tuple[str, bytes]]:
    """The package can be in an archive, such as its wheel."""
    for entry in folder.iterdir():
        if entry.is_dir():
            yield from _read_package(entry, f'{name}/{entry.name}')
        elif entry.name.endswith('.py') and entry.name[0] != '.':
            yield f'{name}/{entry.name}', entry.read_bytes()


def _find_root() -> str:
    """Returns the folder of the main script or its package. For a notebook or a tool, it is the working directory."""
    main = sys.modules.get('__main__')
    file = getattr(main, '__file__', None)
    if not file or not file.endswith('.py') or not os.path.isfile(file) or is_installed(os.path.abspath(file)):
        return os.getcwd()
    package = getattr(main, '__package__', None)
    return str(Path(file).resolve().parents[package.count('.') + 1 if package else 0])


def is_installed(path: str) -> bool:
    """Returns whether a file belongs to Python or to an installed package."""
    return 'site-packages' in path or 'dist-packages' in path or path.startswith(_get_standard_library())


@lru_cache(maxsize=1)
def _get_standard_library() -> str:
    return sysconfig.get_path('stdlib')


def _is_in_project(path: str, root: str) -> bool:
    return not is_installed(path) and Path(path).resolve().is_relative_to(root)


def _locate(name: str, search: list[str]) -> list[str]:
    """Returns the file or the folders of a top-level module, without importing it."""
    module = sys.modules.get(name)
    if module is None:
        spec = PathFinder.find_spec(name, search)
        # Any folder counts as a namespace package, even if an installed module has its name.
        spec = spec if spec is None or spec.origin else find_spec(name)
    else:
        spec = getattr(module, '__dict__', {}).get('__spec__')
    if spec is None or spec.name != name:
        return []
    return list(spec.submodule_search_locations or ([spec.origin] if spec.has_location and spec.origin else []))


def _locate_named(module: ModuleType | str | Path) -> list[Path]:
    if not isinstance(module, Path):
        name = module if isinstance(module, str) else module.__name__
        is_name = all(part.isidentifier() for part in name.split('.')) and not os.path.isfile(name)
        if is_name and (found := _locate(name.partition('.')[0], sys.path)):
            return [Path(path).absolute() for path in found]
        module = Path(name)
    if not module.exists():
        raise FileNotFoundError(f'modules= names {module}, which is neither a module nor a file or folder')
    return [Path(os.path.abspath(module))]


def _stamp(paths: list[Path]) -> object:
    try:
        return [(status.st_mtime_ns, status.st_size) for status in map(os.stat, paths)]
    except OSError:
        return object()
