"""Fixes the global variables that calls use. `namespace` is the workers' side.

Each variable is pickled separately, so that a worker can see which ones have changed.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from enum import Enum
from types import CodeType, FunctionType, ModuleType
from typing import Any, NamedTuple, Optional
from zlib import crc32

from das_node.errors import DasError

from .namespace import MAIN, Key, get_main_globals, read, read_variable
from .reducers import has_name
from .stamps import ATOMS, CONTAINERS, is_same, take_stamp
from .unsent import Unsent
from .variables import find_assigners, is_in_program, is_sent, list_used

# These let relative imports work, and let a process that a call spawns import the script.
MAIN_KEYS = ((MAIN, '__file__'), (MAIN, '__package__'))


class Encoded(NamedTuple):
    """A value as text, with the objects and the code that a worker needs."""

    text: str
    objects: tuple[str, ...] = ()
    # The code of the functions that are pickled by value. It can import modules of the project.
    code: tuple[CodeType, ...] = ()
    stored_bytes: int = 0
    # The variables that the value uses directly.
    needs: tuple[Key, ...] = ()
    # For the function of a `map`: the variables as they were when it was called.
    snapshot: Snapshot | None = None
    # For a call: the arguments that can name paths.
    texts: tuple[str, ...] = ()
    # For a function: the name from which the random numbers of its calls derive.
    stream: str = '0'


Encode = Callable[[object, 'Snapshot', Optional[Key]], Encoded]


class Watched(NamedTuple):
    """The variables from which a text was made. Of those that are not sent, only the identity counts."""

    sent: list[Key]
    unsent: list[Key]

    def take_stamp(self, *more: object) -> list[Any] | None:
        stamp = take_stamp([*more, *map(read_variable, self.sent)])
        return None if stamp is None else [*stamp, *map(read_variable, self.unsent)]


class Snapshot:
    """Reads each variable once. `encode` pickles the value of a variable, or a manifest if it gets no key."""

    def __init__(self, encode: Encode) -> None:
        self.watched = Watched([], [])
        self._encode = encode
        self._stamp: list[Any] | None = None
        self._entries: dict[Key, Encoded] = {}
        self._manifests: dict[tuple[Key, ...], Encoded | None] = {}
        # The variables that are being pickled. Each one contains the next.
        self._open: list[Key] = []
        # Variables that contain each other share one pickle. This gives the variable that has it.
        self._leaders: dict[Key, Key] = {}
        self._unsendable: set[Key] = set()
        self._names: dict[int, str] | None = None
        # The objects that each variable of the script contains, by their ID.
        self._parts: dict[Key, dict[int, object]] = {}

    def seal(self) -> bool:
        """Records the state of the variables that were read. Returns whether a later call can reuse them."""
        # The function refers to the cluster, which a spare snapshot must not keep alive.
        del self._encode
        self._stamp = self.watched.take_stamp() if self._entries else None
        return self._stamp is not None

    def reopen(self, encode: Encode) -> bool:
        """Returns whether no variable has changed since `seal`. A later call can then use this snapshot."""
        self._encode, self._names = encode, None
        return is_same(self._stamp, self.watched.take_stamp())

    def get_manifest(self, needs: tuple[Key, ...]) -> Encoded | None:
        """Returns the manifest of these variables and their dependencies. Returns None if none of them is sent."""
        if needs not in self._manifests:
            self._manifests[needs] = self._create_manifest(needs)
        return self._manifests[needs]

    def _create_manifest(self, needs: tuple[Key, ...]) -> Encoded | None:
        found, queue = {}, list(needs)
        for key in queue:
            if key not in found:
                found[key] = self._get_entry(key)
                queue += [*found[key].needs, *(MAIN_KEYS if key[0] == MAIN else ())]
        # Loading an object can run its methods, so code and constants come first.
        keys = sorted((key for key in found if found[key].text), key=lambda key: (_is_object(read(key)), key))
        if not keys:
            return None
        if self._join_sharing([key for key in keys if key[0] == MAIN]):
            self._entries.clear()
            return self._create_manifest(needs)
        manifest = self._encode([(key, found[key].text) for key in keys], self, None)
        objects = (digest for part in (manifest, *found.values()) for digest in part.objects)
        code = tuple(code for entry in found.values() for code in entry.code)
        return Encoded(manifest.text, tuple(dict.fromkeys(objects)), code)

    def _join_sharing(self, keys: list[Key]) -> bool:
        """Gives one pickle to variables that contain the same object without a name. Returns whether it has found any."""
        has_joined = False
        owners: dict[int, Key] = {}
        holders = [key for key in keys if _is_object(read(key))]
        for key in holders if len(holders) > 1 else ():
            if key not in self._parts:
                named = {id(value) for name, value in list(get_main_globals().items()) if name[:2] != '__'}
                self._parts[key] = {id(part): part for part in _list_unnamed(read(key), named)}
            for other in sorted({owners.setdefault(part, key) for part in self._parts[key]}):
                leader, joining = (self._leaders.get(one, one) for one in (other, key))
                if leader != joining and read(other) is not read(key):
                    members = [member for member in self._leaders if self._leaders[member] == joining]
                    self._leaders.update(dict.fromkeys([joining, *members], leader))
                    has_joined = True
        return has_joined

    def _get_entry(self, key: Key) -> Encoded:
        """Returns a variable. Its text is empty if it is not sent."""
        if key not in self._entries:
            value = read_variable(key)
            if is_sent(key, value):
                self.watched.sent.append(key)
                self._entries[key] = self._encode_entry(key)
            else:
                self.watched.unsent.append(key)
                self._entries[key] = Encoded('', needs=tuple(list_used(value, set())))
        return self._entries[key]

    def _encode_entry(self, key: Key) -> Encoded:
        """Pickles the values that loading this variable defines, by name."""
        if leader := self._leaders.get(key):
            return self._get_entry(leader)._replace(needs=(leader,))
        members = sorted(member for member in self._leaders if self._leaders[member] == key)
        values = {name: read_variable((module, name)) for module, name in (key, *members)}
        if key[0] != MAIN:
            values['__file__'] = getattr(sys.modules[key[0]], '__file__', '')
        self._open.append(key)
        try:
            return self._encode(values, self, key)
        except Cycle as cycle:
            if cycle.args[0] != key:
                raise
        except DasError:
            raise
        except Exception as error:
            return self._encode_unsent(key, error)
        finally:
            self._open.pop()
        return self._encode_entry(key)

    def _encode_unsent(self, key: Key, error: Exception) -> Encoded:
        """The calls may never use the variable, or the initializer may set it. The import of a module creates its own."""
        if key[0] == MAIN:
            self._unsendable.add(key)
            return self._encode({key[1]: Unsent(key, str(error))}, self, key)
        # A function that the calls use can create the value in each worker, as it has done here.
        if all((key[0], name) in self._entries for name in find_assigners(key)):
            return Encoded('')
        return self._encode({key[1]: Unsent(key, str(error)), '__file__': ''}, self, key)

    def name_variable(self) -> str:
        """Returns the name of the variable that is being pickled, or an empty text."""
        return '.'.join(self._open[-1]) if self._open else ''

    def is_in_module(self, module: object) -> bool:
        """Returns whether a variable of this module is being pickled. The worker then imports the module."""
        return any(key[0] == module for key in self._open)

    def find_key(self, value: Any) -> Key | None:
        """Returns the variable by which others refer to an object, so that it remains one object."""
        key = self._find_name(value)
        variable = key and to_variable(key)
        leader = variable and self._leaders.get(variable, variable)
        if leader is None or leader not in self._open:
            return key
        inner = self._open[self._open.index(leader) + 1 :]
        if inner:
            inner += [member for member in self._leaders if self._leaders[member] in inner]
            self._leaders.update(dict.fromkeys(inner, leader))
            raise Cycle(leader)
        return None

    def _find_name(self, value: Any) -> Key | None:
        if isinstance(value, ModuleType):
            return None
        if callable(value) and has_name(value):
            return (MAIN, value.__qualname__) if value.__module__ == MAIN else None
        if type(value) is object and (key := _find_in_project(value)):
            return key
        if self._names is None:
            variables = reversed(list(get_main_globals().items()))
            self._names = {id(value): name for name, value in variables if name[:2] != '__'}
        name = self._names.get(id(value))
        return (MAIN, name) if name and read((MAIN, name)) is value else None

    def get_checksum(self, key: Key) -> int | None:
        """Returns the checksum of the text of a variable, or None if the script cannot send it."""
        text = self._get_entry(to_variable(key)).text
        is_missing = key[0] == MAIN and (not text or to_variable(key) in self._unsendable)
        return None if is_missing else crc32(text.encode())


class Cycle(BaseException):
    """Stops the pickling of variables that contain each other. Its argument is the variable that begins again."""


def to_variable(key: Key) -> Key:
    """Returns the variable that contains a method or a nested class."""
    return key[0], key[1].partition('.')[0]


def _is_object(value: object) -> bool:
    return type(value) not in ATOMS and not isinstance(value, (type, FunctionType, ModuleType))


def _list_unnamed(value: Any, named: set[int]) -> Iterator[object]:
    """Yields the mutable parts of a value, up to other variables. A library's objects can share what no call changes."""
    parts, seen = [value], set(named) - {id(value)}
    for part in parts:
        kind = type(part)
        if kind in ATOMS or id(part) in seen:
            continue
        seen.add(id(part))
        if isinstance(part, dict):
            parts += dict.values(part)
        elif kind in CONTAINERS:
            parts += part
        elif is_in_program(kind.__module__) and not isinstance(part, (type, Enum)) and hasattr(part, '__dict__'):
            parts.append(vars(part))
        if isinstance(part, (dict, list, set, bytearray)):
            yield part


def _find_in_project(sentinel: object) -> Key | None:
    for name, module in list(sys.modules.items()):
        if module is not sys.modules[MAIN] and is_in_program(name):
            for variable, value in vars(module).items():
                if value is sentinel:
                    return name, variable
    return None
