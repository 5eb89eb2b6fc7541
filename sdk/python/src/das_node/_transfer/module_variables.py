"""Runs in a worker. Gives the variable of an imported module the value that it has in the caller.

The import has usually computed the same value. The worker then keeps its own, which is more exact than a copy.
"""

from __future__ import annotations

import os
import sys
import threading
from hashlib import sha256
from pathlib import PurePath
from pickle import PickleBuffer
from types import SimpleNamespace
from typing import Any

from .bundle import BUNDLE_FOLDER, ORIGINS
from .wire import PROTOCOL

IS_WORKSPACE_JOB = os.path.exists(os.path.join(BUNDLE_FOLDER, ORIGINS))
# Their constants belong to the operating system, and the caller of a sandbox can have another one.
SYSTEM_MODULES = frozenset(
    'ctypes errno fcntl locale mmap ntpath os platform posixpath resource select shutil signal site socket ssl stat '
    'subprocess sysconfig tempfile termios time'.split()
)
LOCKS = {type(create()): create for create in (threading.Lock, threading.RLock)}


def update(owner: Any, key: tuple[str, str], new: Any, caller_file: str, *, has_generator: bool) -> None:
    """`owner` is the module or the class with the variable. `caller_file` is the caller's `__file__` of the module.

    A value with a random generator is always taken, because the state of the worker's own one depends on earlier calls.
    """
    name = key[1].rpartition('.')[2]
    old = getattr(owner, name, None)
    own_file = getattr(sys.modules[key[0]], '__file__', None) or ''
    is_bundled = own_file.startswith(BUNDLE_FOLDER)
    # In a sandbox, a path that the module derives from `__file__` begins with another folder.
    folders = (BUNDLE_FOLDER, caller_file.removesuffix(own_file[len(BUNDLE_FOLDER) :])) if is_bundled else ('', '')
    if (
        not has_generator
        and hasattr(owner, name)
        and (old is new or (type(old) is type(new) and _are_equal(old, new, *folders)))
    ):
        return
    if IS_WORKSPACE_JOB or is_bundled or callable(new) or not _describes_machine(key[0], old):
        _replace(owner, name, old, new)


def _describes_machine(module: str, value: object) -> bool:
    """Returns whether the constant of a package is a fact of this system, or a path in the package's installation."""
    package = module.partition('.')[0]
    folder = os.path.dirname(getattr(sys.modules.get(package), '__file__', None) or '')
    return package in SYSTEM_MODULES or bool(folder and isinstance(value, str) and value.startswith(folder))


def _are_equal(old: object, new: object, old_folder: str, new_folder: str) -> bool:
    if type(old) in (bool, int, float, bytes):
        return repr(old) == repr(new) if type(old) is float else old == new
    try:
        return _compute_digest(old, old_folder) == _compute_digest(new, new_folder)
    except Exception:
        return False


def _compute_digest(value: object, folder: str) -> bytes:
    """Hashes the pickle of a value. Paths below `folder` count as relative."""
    # Most calls never need this module, and its import takes time.
    from .lazy_annotations import BasePickler

    class Hasher(BasePickler):  # type: ignore[misc]
        def persistent_id(self, part: object) -> bytes | None:
            if type(part) in LOCKS:
                return b''
            # pickle would record which equal strings are one object.
            if type(part) is str or isinstance(part, PurePath):
                return f'{type(part).__name__} {str(part).removeprefix(folder)}'.encode(errors='surrogatepass')
            return None

    def add_buffer(buffer: PickleBuffer) -> None:
        digest.update(buffer.raw())

    digest = sha256()
    Hasher(SimpleNamespace(write=digest.update), PROTOCOL, add_buffer).dump(value)
    return digest.digest()


def _replace(owner: object, name: str, old: Any, new: Any) -> None:
    """Changes an object in place if possible, because other modules may have imported it."""
    if type(old) is not type(new):
        setattr(owner, name, new)
    elif type(old) is list:
        old[:] = new
    elif type(old) in (dict, set):
        old.clear()
        old.update(new)
    elif _is_record(old):
        vars(old).clear()
        vars(old).update(vars(new))
    else:
        setattr(owner, name, new)


def _is_record(value: object) -> bool:
    """Returns whether `__dict__` is the whole state of an object."""
    kind: Any = type(value)
    is_usual = kind.__new__ is object.__new__ and kind.__reduce_ex__ is object.__reduce_ex__
    is_usual = is_usual and kind.__reduce__ is object.__reduce__ and not hasattr(kind, '__setstate__')
    has_slots = any(vars(base).get('__slots__') for base in kind.__mro__)
    return (is_usual or kind is SimpleNamespace) and hasattr(value, '__dict__') and not has_slots
