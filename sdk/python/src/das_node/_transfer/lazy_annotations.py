"""Lets cloudpickle copy the annotations that Python 3.14 and newer compute on demand.

cloudpickle omits those of a class. For a function, it fails on a name that only a type checker knows.
"""

from __future__ import annotations

import sys
from importlib import import_module
from types import FunctionType
from typing import Any

from das_node._vendor import cloudpickle

from . import internals

COPIED_ATTRIBUTES = ('__qualname__', '__module__', '__doc__', '__kwdefaults__', '__dict__')


class _ResolvingPickler(cloudpickle.Pickler):  # type: ignore[misc]
    """Sends the values of annotations. An undefined name travels as a `ForwardRef`."""

    def reducer_override(self, value: Any) -> Any:
        if type(value).__module__ == 'annotationlib' and type(value).__name__ == 'ForwardRef':
            # The object refers to all global variables of its module, which must not travel with it.
            text = value.evaluate(format=import_module('annotationlib').Format.STRING)
            return _create_forward_ref, (text, value.__forward_module__, value.__forward_is_class__)
        reduced = super().reducer_override(value)
        if reduced is not NotImplemented and reduced[-1] is internals.set_class_state:
            attributes = reduced[2][0]
            attributes.pop('__annotations_cache__', None)
            if found := _read_annotations(value):
                attributes['__annotations__'] = found
        return reduced

    def _dynamic_function_reduce(self, function: FunctionType) -> Any:
        # The function of the caller keeps its annotations unresolved, because a missing name may be defined later.
        parts = function.__globals__, function.__name__, function.__defaults__, function.__closure__
        copy = FunctionType(function.__code__, *parts)
        for name in COPIED_ATTRIBUTES:
            setattr(copy, name, getattr(function, name))
        copy.__annotations__ = _read_annotations(function)
        return super()._dynamic_function_reduce(copy)


BasePickler: Any = _ResolvingPickler if sys.version_info >= (3, 14) else cloudpickle.Pickler


def _read_annotations(owner: object) -> dict[str, Any]:
    library = import_module('annotationlib')
    return dict(library.get_annotations(owner, format=library.Format.FORWARDREF))


def _create_forward_ref(text: str, module: str | None, is_class: bool) -> object:
    return import_module('annotationlib').ForwardRef(text, module=module, is_class=is_class)
