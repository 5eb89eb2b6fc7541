"""The additions to cloudpickle, for the client and for the workers."""

from __future__ import annotations

import functools
import io
import sys
from collections import Counter
from collections.abc import Callable
from enum import Enum
from types import BuiltinMethodType, FunctionType, MethodType, ModuleType, resolve_bases
from typing import Any
from weakref import WeakKeyDictionary

from . import internals
from .lazy_annotations import BasePickler
from .namespace import MAIN, find, read

CACHED_FUNCTION = type(functools.cache(len))
MPMATH_CONTEXT = ('mpmath', 'mp')

_class_counts: Counter[str] = Counter()
# The classes of the caller, with the names of the attributes that it has sent.
_received_classes: WeakKeyDictionary[type, set[str]] = WeakKeyDictionary()


def has_name(value: Any) -> bool:
    """Returns whether a function or a class is what its name refers to."""
    return read((getattr(value, '__module__', None) or '', getattr(value, '__qualname__', ''))) is value


class Pickler(BasePickler):  # type: ignore[misc]
    """Also pickles the wrappers of `functools`, and does not copy the object behind a function like `random.random`."""

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if kind in (MethodType, BuiltinMethodType):
            return _reduce_method(value)
        # The functions of mpmath refer to this context. `settings` gives the worker's own one the caller's precision.
        if value is read(MPMATH_CONTEXT):
            return find, MPMATH_CONTEXT
        if kind is functools.cached_property:
            return kind, (value.func,), {'attrname': value.attrname}
        if kind is CACHED_FUNCTION and (value.__module__ == MAIN or not has_name(value)):
            return _create_cached, (value.__wrapped__, value.cache_parameters())
        reduced = super().reducer_override(value)
        if kind is FunctionType and reduced is not NotImplemented and {'registry', 'dispatch'} <= vars(value).keys():
            return _create_dispatcher, (value.__wrapped__, dict(value.registry))
        return reduced


def _reduce_method(method: Any) -> Any:
    if not isinstance(method.__self__, (type, ModuleType)):
        module = type(method.__self__).__module__
        if module != MAIN and read((module, method.__name__)) is method:
            return find, (module, method.__name__)
    return NotImplemented


def _create_cached(function: Callable[..., Any], parameters: dict[str, Any]) -> object:
    return functools.lru_cache(**parameters)(function)


def _create_dispatcher(function: Callable[..., Any], registry: dict[type, Any]) -> object:
    dispatcher = functools.singledispatch(function)
    for kind, implementation in registry.items():
        dispatcher.register(kind, implementation)
    return dispatcher


def adopt_registered_modules() -> None:
    """Follows `register_pickle_by_value` of an installed cloudpickle."""
    registered: set[str] = getattr(sys.modules.get('cloudpickle'), 'list_registry_pickle_by_value', set)()
    internals.set_copied_modules(registered)


def reduce_sent_class(kind: type, reduced: tuple[Any, ...]) -> tuple[Any, ...]:
    """Changes how cloudpickle sends a class by value, so that it returns by reference and its text is repeatable."""
    create, (*arguments, identity, extra), state, *_ = reduced
    if '#' not in identity:
        _class_counts[kind.__qualname__] += 1
        identity = f'{kind.__qualname__}#{_class_counts[kind.__qualname__]}'
        internals.track_class(identity, kind)
    # pickle adds this attribute when it meets the first instance.
    state[0].pop('__slotnames__', None)
    members = {member.name: read_member(member) for member in kind} if issubclass(kind, Enum) else {}
    return _receive_class, (create, *arguments, identity, extra), (state, members), None, None, _fill_class


def read_member(member: Enum) -> dict[str, Any]:
    """Returns the attributes that the program has given to a member of an enumeration. cloudpickle omits them."""
    return {name: value for name, value in vars(member).items() if not name[0] == name[-1] == '_'}


def _fill_class(kind: Any, sent: tuple[Any, dict[str, dict[str, Any]]]) -> None:
    state, members = sent
    for name in (_received_classes[kind] - state[0].keys()) & vars(kind).keys():
        delattr(kind, name)
    _received_classes[kind] = set(state[0])
    internals.set_class_state(kind, state)
    for name, attributes in members.items():
        vars(kind[name]).update(attributes)


def _receive_class(create: Callable[..., type], *arguments: Any) -> type:
    # These hooks have run in the caller, and their effects arrive with the variables.
    bases = arguments[2 if create is internals.create_plain_class else 0]
    ancestors = {kind for base in resolve_bases(bases) for kind in base.__mro__ if kind in _received_classes}
    hooks = {kind: vars(kind)['__init_subclass__'] for kind in ancestors if '__init_subclass__' in vars(kind)}
    for ancestor in hooks:
        del ancestor.__init_subclass__
    try:
        kind = create(*arguments)
    finally:
        for ancestor, hook in hooks.items():
            ancestor.__init_subclass__ = hook
    _received_classes.setdefault(kind, set())
    return kind


class _ResultPickler(Pickler):
    """Refers to the functions and classes of the caller. A copy of a class would overwrite the original."""

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, type) and value in _received_classes:
            return internals.get_tracked_class, (internals.identify_class(value),)
        if type(value) in (FunctionType, CACHED_FUNCTION) and has_name(value):
            return NotImplemented
        return super().reducer_override(value)


def dump_result(value: object, protocol: int, buffer_callback: Callable[[Any], bool] | None = None) -> bytes:
    """Pickles a result that the standard pickler refuses."""
    file = io.BytesIO()
    _ResultPickler(file, protocol, buffer_callback).dump(value)
    return file.getvalue()
