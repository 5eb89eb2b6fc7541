"""The global variables of the caller's program in a worker. `definitions` is the caller's side.

A worker has one `__main__`. A variable gets a new value only if the caller has changed it. So the changes of an
initializer and of earlier calls remain, as in a local pool.
"""

from __future__ import annotations

import builtins
import io
import mmap
import pickle
import sys
import threading
from functools import lru_cache, reduce
from importlib import import_module
from types import ModuleType
from typing import Any

from . import wire
from .unsent import Unsent

MAIN = '__main__'
# The name of a module, and the name of a variable in it. The attribute of a class is `Class.attribute`.
Key = tuple[str, str]
KEPT_MAX = 64
MISSING = object()

# The functions and manifests that are loaded, by their text. They are valid until a variable gets a new value.
kept: dict[str, Any] = {}
_texts: dict[Key, str] = {}
# How often the caller has replaced the value of a variable.
changes = 0
# How many random generators this worker has unpickled.
received_generators = 0
# An initializer is the way to set a variable that cannot travel.
has_initializer = False
# The variables of the script that cannot travel, each with the reason.
unsent: dict[str, str] = {}
_pending: dict[Key, str] = {}
_lock = threading.RLock()


def create_main() -> None:
    """Replaces the `__main__` of the worker by an empty one."""
    sys.modules[MAIN] = ModuleType(MAIN)


def get_main_globals() -> dict[str, Any]:
    return vars(sys.modules[MAIN])


def get_globals(module: str) -> dict[str, Any]:
    return vars(import_module(module))


def list_received() -> list[Key]:
    """Returns the variables that the caller has sent."""
    return list(_texts)


def read(key: Key) -> Any:
    """Returns the value of a variable of this process, or `MISSING`. Runs no code of the program."""
    value: Any = sys.modules.get(key[0])
    for name in key[1].split('.'):
        value = getattr(value, '__dict__', {}).get(name, MISSING)
    return value


def read_attribute(owner: object, name: str) -> Any:
    """Like `getattr`, but returns `MISSING` instead of an error. It runs only the getter of a property with a setter."""
    inherited = next((vars(base)[name] for base in type(owner).__mro__ if name in vars(base)), MISSING)
    try:
        if hasattr(type(inherited), '__set__') and getattr(inherited, 'fset', True):
            return getattr(owner, name)
        return getattr(owner, '__dict__', {}).get(name, inherited)
    except Exception:
        return MISSING


def read_variable(key: Key) -> Any:
    """Like `read`, but also finds the attributes of objects, as in `conf.flag`."""
    value, module = read(key), sys.modules.get(key[0])
    if value is not MISSING or (type(module) is ModuleType and '.' not in key[1]):
        return value
    return reduce(read_attribute, key[1].split('.'), module)


def map_object(digest: str) -> mmap.mmap:
    """Maps an object copy-on-write: the workers of a node share its pages, and each sees only its own changes."""
    with open(sys.modules['das'].object(digest), 'rb') as file:
        return mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY)


def keep(text: str, value: object) -> None:
    if len(kept) >= KEPT_MAX:
        kept.clear()
    kept[text] = value


def install(manifest: str) -> None:
    """Gives the variables of a manifest their values. A manifest is the text of a list of keys and texts."""
    if manifest in kept:
        return
    with _lock:
        entries = wire.decode(manifest, map_object)
        try:
            _pending.update(entry for entry in entries if _texts.get(entry[0]) != entry[1])
            for key, _ in entries:
                _define(key)
        finally:
            _pending.clear()
        keep(manifest, None)


def load(manifest: str, module: str, name: str) -> Any:
    """Returns a function or a class, together with the variables that it uses."""
    install(manifest)
    return find(module, name)


def find(module: str, name: str, checksum: int = 0) -> Any:
    """Returns a variable for the value of another one. `checksum` makes the text of that value change with this one."""
    names = name.split('.')
    _define((module, names[0]))
    return reduce(getattr, names, sys.modules.get(module) or import_module(module))


def _define(key: Key) -> None:
    global changes
    text = _pending.pop(key, None)
    if text is None:
        return
    module, name = key
    # Variables that contain each other have the same text.
    group = [key, *(other for other in _pending if other[0] == MAIN == module and _pending[other] == text)]
    for member in group[1:]:
        del _pending[member]
    changes += key in _texts
    if module != MAIN:
        _define_in_module(key, text)
    # A variable that the caller has never sent can only come from the initializer or from a call.
    elif key in _texts or name.startswith('__') or name not in get_main_globals():
        _define_in_main(name, _decode(text))
    if key in _texts:
        kept.clear()
    _texts.update(dict.fromkeys(group, text))


def _define_in_main(name: str, values: dict[str, Any]) -> None:
    """A variable that cannot travel is undefined, so that no call uses its earlier value, or a built-in of that name."""
    variables, value = get_main_globals(), values[name]
    if type(value) is not Unsent:
        unsent.pop(name, None)
        variables.update(values)
        return
    if not has_initializer and name not in unsent:
        variables.pop(name, None)
    if hasattr(builtins, name):
        variables.setdefault(name, value)
    unsent[name] = value.cause[1]


def _define_in_module(key: Key, text: str) -> None:
    from .module_variables import update

    try:
        module = import_module(key[0])
    except ImportError:
        # The code may import the module only on a path that this call does not take.
        return
    owner, received = reduce(getattr, key[1].split('.')[:-1], module), received_generators
    try:
        values = _decode(text)
    except Exception as error:
        values = {key[1]: Unsent(key, str(error)), '__file__': ''}
    if type(values[key[1]]) is not Unsent:
        update(owner, key, values[key[1]], values['__file__'], has_generator=received_generators > received)
    elif not has_initializer:
        setattr(owner, key[1].rpartition('.')[2], values[key[1]])


class _Unpickler(pickle.Unpickler):
    def persistent_load(self, variable: tuple[str, str, int]) -> Any:
        return find(*variable)


def _decode(text: str) -> Any:
    return wire.decode(text, map_object, lambda body, **options: _Unpickler(io.BytesIO(body), **options).load())


@lru_cache(maxsize=8)
def load_ref(text: str) -> Any:
    """Returns the value of a `Ref`."""
    return wire.decode(text, map_object)


def load_current_ref(text: str, manifest: str) -> Any:
    """Returns the value of a `Ref`, whose methods see the global variables of this call."""
    value = load_ref(text)
    if manifest:
        install(manifest)
    return value
