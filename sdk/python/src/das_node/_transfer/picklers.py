"""The picklers of the client. They refer to the functions and classes of the program by name."""

from __future__ import annotations

import io
import os
import sys
from collections.abc import Callable
from contextvars import ContextVar
from types import CodeType, FunctionType
from typing import IO, Any, Generic, TypeVar

from das_node._vendor import cloudpickle
from das_node.errors import publish

from . import internals, namespace, streams, wire
from .contexts import ContextValue, find_route, follow_route, load_assignment
from .definitions import Encoded, Snapshot, to_variable
from .handles import reduce_handle
from .module_variables import LOCKS
from .namespace import MAIN, Key
from .reducers import CACHED_FUNCTION, Pickler, has_name, reduce_sent_class
from .settings import Changed
from .variables import is_in_program, list_used, list_used_by_code

T = TypeVar('T')

ARGUMENTS_INLINE_MAX = 64 * 1024
MUTABLE_TYPES = frozenset({list, dict, set, bytearray})


@publish
class Ref(Generic[T]):
    """A value that `Cluster.put` has stored. A call receives the value, wherever the `Ref` is in its arguments."""

    _is_shared_by_calls = True

    def __init__(self, encoded: Encoded) -> None:
        self._encoded = encoded

    def __repr__(self) -> str:
        return f'<Ref {self._encoded.text[1:13]}, {self._encoded.stored_bytes:,} bytes>'


class _Invocation:
    """Unpickles as the result of a function."""

    def __init__(self, function: Callable[..., object], *args: object) -> None:
        self._reduced = function, args

    def __reduce__(self) -> tuple[Any, ...]:
        return self._reduced


MAIN_GLOBALS = _Invocation(namespace.get_main_globals)


class CallPickler(Pickler):
    """Pickles functions and arguments. Records the objects, the code and the variables that they need."""

    def __init__(
        self, file: IO[bytes], buffer_callback: Callable[[Any], bool], snapshot: Snapshot, is_workspace_job: bool
    ) -> None:
        super().__init__(file, wire.PROTOCOL, buffer_callback)
        self.objects: list[str] = []
        self.code: list[CodeType] = []
        self.needs: list[Key] = []
        self._snapshot = snapshot
        self._is_workspace_job = is_workspace_job

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if kind is Changed:
            return bytes, (self._dump_separately(dict(value)),)
        if kind is ContextValue:
            return load_assignment, (value.route, value.name, self._dump_or_explain(value.value))
        if kind is ContextVar and (route := find_route(value)):
            return follow_route, route
        if kind is Ref:
            self._include(value._encoded)
            # The stored value has the variables as they were at `put`.
            return namespace.load_current_ref, (value._encoded.text, self._require(value._encoded.needs))
        return (
            _reduce_environment(value)
            or self._refer(value)
            or reduce_handle(value, self._is_workspace_job)
            or _reduce_array(value)
            or (streams.is_generator(kind) and (streams.reduce_global(value) or self._reduce_generator(value)))
            or self._copy(value)
        )

    def _reduce_generator(self, value: object) -> tuple[Any, ...] | None:
        return streams.reduce_argument(value)

    def _dump_separately(self, value: object) -> bytes:
        file = io.BytesIO()
        pickler = CallPickler(file, lambda _: True, self._snapshot, self._is_workspace_job)
        pickler.dump(value)
        self.objects += pickler.objects
        self.code += pickler.code
        return file.getvalue()

    def _dump_or_explain(self, value: object) -> bytes | str:
        try:
            return self._dump_separately(value)
        except Exception as error:
            return str(error)

    def _refer(self, value: Any) -> tuple[Any, ...] | None:
        """Returns a reference to a variable. Arguments are copies, unless only their identity matters."""
        key = self._snapshot.find_key(value) if type(value) is object else _find_definition(value)
        if key is None or (key[0] == MAIN and self._snapshot.get_checksum(key) is None):
            return None
        manifest = self._require((to_variable(key),))
        return (namespace.load, (manifest, *key)) if manifest else (namespace.find, key)

    def _require(self, needs: tuple[Key, ...]) -> str:
        """Returns the text of the manifest for variables. It is empty if they need none."""
        self.needs += needs
        manifest = self._snapshot.get_manifest(needs)
        if manifest:
            self._include(manifest)
        return manifest.text if manifest else ''

    def _include(self, encoded: Encoded) -> None:
        self.objects += encoded.objects
        self.code += encoded.code

    def _copy(self, value: Any) -> Any:
        reduced = super().reducer_override(value)
        if reduced is NotImplemented:
            return reduced
        if reduced[-1] is internals.set_class_state:
            return reduce_sent_class(value, reduced)
        if reduced[-1] is not internals.set_function_state:
            return reduced
        self.code.append(value.__code__)
        create, (code, variables, *arguments), (attributes, slots), *rest = reduced
        home, needs = value.__globals__.get('__name__'), tuple(list_used_by_code(value))
        if value.__globals__ is namespace.get_main_globals():
            variables, slots['__globals__'] = MAIN_GLOBALS, {}
        elif home == MAIN or cloudpickle.list_registry_pickle_by_value():
            return reduced
        elif needs and self._snapshot.is_in_module(home):
            variables, slots['__globals__'] = _Invocation(namespace.get_globals, home), {}
        else:
            # The function has a copy of its variables, so the worker need not import its module.
            needs = tuple(key for key in needs if key[0] != home)
        if manifest := self._require(needs):
            slots[internals.PRELOADED_SLOT].append(_Invocation(namespace.install, manifest))
        return (create, (code, variables, *arguments), (attributes, slots), *rest)


class SharedPickler(CallPickler):
    """Pickles a value that many calls share, such as the function of a map."""

    def _reduce_generator(self, value: object) -> tuple[Any, ...] | None:
        return streams.reduce_shared(value, self._snapshot.name_variable())


class VariablePickler(SharedPickler):
    """Pickles the value of a global variable. The manifest that contains it also contains its dependencies."""

    def persistent_id(self, value: object) -> tuple[str, str, int] | None:
        # pickle does not pass these types to `reducer_override`.
        return self._find_variable(value) if type(value) in MUTABLE_TYPES else None

    def _find_variable(self, value: object) -> tuple[str, str, int] | None:
        """Returns the arguments of `namespace.find` for the value of another variable."""
        key = self._snapshot.find_key(value)
        checksum = self._snapshot.get_checksum(key) if key else None
        if key is None or checksum is None:
            return None
        self.needs.append(to_variable(key))
        return (*key, checksum)

    def _refer(self, value: Any) -> tuple[Any, ...] | None:
        if variable := self._find_variable(value):
            return namespace.find, variable
        if (key := _find_definition(value)) and key[0] != MAIN:
            self.needs += list_used(value, set())
        # As after a fork, each process has a lock of its own.
        return (LOCKS[type(value)], ()) if type(value) in LOCKS else None

    def _require(self, needs: tuple[Key, ...]) -> str:
        self.needs += needs
        return ''


def _reduce_environment(value: Any) -> tuple[Any, ...] | None:
    """After `from os import environ`, a copy would carry all variables of this process, including those outside `env=`."""
    if type(value) is not type(os.environ):
        return None
    return namespace.find, ('os', 'environ' if value is os.environ else 'environb')


def _reduce_array(value: Any) -> Any:
    """numpy offers its memory as a buffer only for plain, contiguous arrays."""
    numpy = sys.modules.get('numpy')
    if numpy and (type(value) is numpy.memmap or (type(value) is numpy.ndarray and not value.flags.forc)):
        plain = numpy.asarray(value) if value.flags.forc else numpy.ascontiguousarray(value)
        return plain.__reduce_ex__(wire.PROTOCOL)
    return None


def _find_definition(value: Any) -> Key | None:
    """Returns the name of a function or a class of the program."""
    if type(value) not in (FunctionType, CACHED_FUNCTION) and not isinstance(value, type):
        return None
    module = value.__module__
    if not is_in_program(module) or not has_name(value):
        return None
    is_copied = any(f'{module}.'.startswith(f'{name}.') for name in cloudpickle.list_registry_pickle_by_value())
    return None if is_copied else (module, value.__qualname__)
