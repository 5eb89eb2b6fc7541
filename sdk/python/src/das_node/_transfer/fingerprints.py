"""Digests that are equal for equal functions and values, also in another process.

A pickle cannot serve. It has the file names and line numbers of code, the order of sets, and the identities of classes
and strings, and all of these differ between two kernels of a notebook.
"""

from __future__ import annotations

import marshal
import pickle
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import cached_property
from hashlib import sha256
from types import CodeType, FunctionType, ModuleType
from typing import Any, TypeVar

from das_node._vendor import cloudpickle

from .modules import list_imported_files, list_imports
from .namespace import MAIN, Key, read, read_variable
from .picklers import Ref
from .reducers import CACHED_FUNCTION, dump_result, has_name
from .stamps import read_loose_globals
from .variables import is_sent, list_used, list_used_by_code
from .wire import PROTOCOL

ATOMS = frozenset({type(None), bool, int, float, complex, str, bytes, type(...)})
# This version of `marshal` does not record which objects are identical.
MARSHAL_VERSION = 2
# The fields of code that decide what it does. Not all versions of Python have all of them.
ARGUMENT_FIELDS = ('argcount', 'posonlyargcount', 'kwonlyargcount')
NAME_FIELDS = ('name', 'names', 'varnames', 'freevars', 'cellvars')
CODE_FIELDS = ('code', 'consts', 'flags', 'exceptiontable', *NAME_FIELDS, *ARGUMENT_FIELDS)
# The attributes of a class that are positions in the source, caches, or generated from others.
CLASS_NOISE = ('__dict__', '__weakref__', '__doc__', '__firstlineno__', '__slotnames__', '__annotat', '_abc_')
HEAP_TYPE_FLAG = 1 << 9


class Fingerprints:
    """Computes the digests for one `map`. It reads each function, class and module of the items only once."""

    def __init__(self) -> None:
        self._known: dict[int, tuple[object, bytes]] = {}

    def compute(self, value: object) -> bytes:
        """Returns the digest of a value, with the code that it uses. Raises the errors of pickling."""
        return _Walk(self.compute_once).add(value).digest()

    def compute_once(self, value: object) -> bytes:
        """Like `compute`, for a value that does not change while this object exists."""
        if id(value) not in self._known:
            self._known[id(value)] = (value, _compute_with_uses(value))
        return self._known[id(value)][1]


def _compute_with_uses(value: object) -> bytes:
    """Covers the global variables that workers get from the caller, and the files of the modules that they import."""
    root = _Walk().add(value)
    needs, modules, variables = list(root.needs), root.modules, dict[Key, bytes]()
    for key in needs:
        if key not in variables:
            walk = _walk_variable(key)
            variables[key] = walk.digest()
            needs += walk.needs
            modules |= {key[0], *walk.modules}
    files = {name: path.read_bytes() for name, path in list_imported_files(modules).items()}
    return root.add((sorted(variables.items()), sorted(files.items()))).digest()


def _walk_variable(key: Key) -> _Walk:
    value, walk = read_variable(key), _Walk()
    if not is_sent(key, value):
        walk.needs.update(list_used(value, set()))
        return walk
    try:
        return walk.add(value)
    except Exception:
        # A pickle may differ for an equal value. The calls do not get a variable that cannot be pickled.
        with suppress(Exception):
            return walk.add(dump_result(value, PROTOCOL, lambda buffer: True))
        return _Walk()


class _Walk:
    """Hashes the parts of a value, as pickle would find them. `refer` returns the digest of a definition or a `Ref`."""

    def __init__(self, refer: Callable[[object], bytes] | None = None, *, enters_sets: bool = True) -> None:
        self.needs: set[Key] = set()
        self.modules: set[str] = set()
        self._refer = refer
        self._enters_sets = enters_sets
        self._hash = sha256()
        # The objects stay alive, so that no other object gets their ID.
        self._seen: dict[int, tuple[int, object]] = {}

    def digest(self) -> bytes:
        return self._hash.digest()

    def add(self, value: Any) -> _Walk:
        kind = type(value)
        if kind in ATOMS or (kind in (list, tuple) and ATOMS.issuperset(map(type, value))):
            self._hash.update(marshal.dumps(value, MARSHAL_VERSION))
        elif kind is pickle.PickleBuffer:
            self._add_parts('buffer', [sha256(value.raw()).digest()])
        elif kind in (set, frozenset):
            self._add_parts(kind.__name__, sorted(value, key=self._rank) if self._enters_sets else ())
        elif kind is tuple:
            self._add_parts('tuple', value)
        elif self._refer and isinstance(value, (FunctionType, CACHED_FUNCTION, type, ModuleType, Ref)):
            self._add_parts('definition', [self._refer(value)])
        elif id(value) in self._seen:
            self._add_parts('seen', [self._seen[id(value)][0]])
        else:
            self._seen[id(value)] = (len(self._seen), value)
            self._add_parts(*self._split(value))
        return self

    def _add_parts(self, tag: str, parts: Iterable[object]) -> None:
        self._hash.update(b'\0<%b ' % tag.encode())
        for part in parts:
            self.add(part)
        self._hash.update(b'\0>')

    def _rank(self, element: object) -> bytes:
        """Orders the elements of a set. It ignores inner sets, because they can lead back to this one."""
        return _Walk(self._refer, enters_sets=False).add(element).digest()

    def _split(self, value: Any) -> tuple[str, Iterable[object]]:
        kind = type(value)
        if kind in (list, dict):
            return kind.__name__, value if kind is list else value.items()
        if kind is CodeType:
            self.modules |= list_imports(value)
            return 'code', [getattr(value, f'co_{name}', None) for name in CODE_FIELDS]
        if kind is Ref:
            return 'ref', [value._value]
        if kind is cached_property:
            return 'cached', [value.func]
        if isinstance(value, ModuleType):
            return self._split_name(value, value.__name__, '')
        if kind in (FunctionType, CACHED_FUNCTION) or isinstance(value, type):
            return self._split_definition(value)
        return self._split_object(value)

    def _split_name(self, value: object, module: str, name: str) -> tuple[str, Iterable[object]]:
        self.modules.add(module)
        self.needs.update(list_used(value, set()))
        return 'name', [module, name]

    def _split_definition(self, value: Any) -> tuple[str, Iterable[object]]:
        is_built_in = isinstance(value, type) and not value.__flags__ & HEAP_TYPE_FLAG
        if is_built_in or (value.__module__ != MAIN and has_name(value)):
            return self._split_name(value, value.__module__, value.__qualname__)
        if isinstance(value, type):
            members = {name: part for name, part in vars(value).items() if not name.startswith(CLASS_NOISE)}
            return 'class', [value.__qualname__, type(value), value.__bases__, sorted(members.items())]
        if type(value) is CACHED_FUNCTION:
            return 'cached', [value.__wrapped__]
        if {'registry', 'dispatch'} <= vars(value).keys():
            return 'dispatcher', value.registry.items()
        self.needs.update(list_used_by_code(value))
        cells = [_read_cell(cell) for cell in value.__closure__ or ()]
        loose = read_loose_globals(value)
        return 'function', [value.__code__, value.__defaults__, value.__kwdefaults__, vars(value), loose, *cells]

    def _split_object(self, value: Any) -> tuple[str, Iterable[object]]:
        module = type(getattr(value, '__self__', None)).__module__ if type(value).__module__ == 'builtins' else ''
        # Workers have their own object behind a function like `random.random`.
        if module and read((module, getattr(value, '__name__', ''))) is value:
            return 'name', [module, value.__name__]
        if isinstance(value, TypeVar):
            return 'type variable', [value.__name__]
        reduce = cloudpickle.Pickler.dispatch_table.get(type(value))
        reduced = reduce(value) if reduce else value.__reduce_ex__(PROTOCOL)
        if isinstance(reduced, str):
            return self._split_name(value, getattr(value, '__module__', None) or '', reduced)
        # The fourth and the fifth part are iterators.
        return 'object', [*reduced[:3], *(part and list(part) for part in reduced[3:5])]


def _read_cell(cell: Any) -> tuple[object, ...]:
    try:
        return (cell.cell_contents,)
    except ValueError:
        return ()
