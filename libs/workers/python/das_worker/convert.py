"""Converts values of types that JSON does not support. Types are recognized by their names, so that their modules need
not be imported."""

from __future__ import annotations

import operator

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# For each type, the function that converts its values. The key is the type's module and name. The conversion also
# applies to derived types.
BY_TYPE = {
    ('datetime', 'datetime'): lambda value: value.isoformat(),
    ('datetime', 'date'): lambda value: value.isoformat(),
    ('datetime', 'time'): lambda value: value.isoformat(),
    ('decimal', 'Decimal'): str,
    ('uuid', 'UUID'): str,
    ('pathlib', 'PurePath'): str,
    ('pathlib._local', 'PurePath'): str,
}
INFINITY = float('inf')
NOT_JSON = 'a result of type %s is not JSON; return dict, list, str, int, float, bool or None'


def convert(value: Any) -> object:
    """Returns a simpler value. The members of that value possibly need a conversion too. Raises TypeError for an
    unsupported type."""
    kind = type(value)
    for base in kind.__mro__:
        turn = BY_TYPE.get((base.__module__, base.__name__))
        if turn is not None:
            return turn(value)
    fields = getattr(kind, '__dataclass_fields__', None)
    if fields is not None:
        return {name: getattr(value, name) for name, field in fields.items() if field._field_type.name == '_FIELD'}
    # These methods exist in arrays and numbers of numpy, and in similar types.
    for name in ('tolist', 'item'):
        if kind is not memoryview and callable(getattr(kind, name, None)):
            simpler = getattr(value, name)()
            if type(simpler) is not kind:
                return simpler
    if hasattr(kind, '__index__'):
        return operator.index(value)
    raise TypeError(NOT_JSON % kind.__name__)


def simplify(value: object, strict: bool) -> tuple[object, int]:
    """Returns a copy that contains only types of JSON, and the number of replaced values. NaN and infinite numbers are
    replaced by None, unless `strict` is set."""
    replaced = 0

    def copy(value: object) -> object:
        nonlocal replaced
        if isinstance(value, float):
            if strict or abs(value) < INFINITY:
                return value
            replaced += 1
            return None
        if value is None or isinstance(value, (str, int)):
            return value
        if isinstance(value, dict):
            return {copy_key(key): copy(member) for key, member in value.items()}
        if isinstance(value, (list, tuple)):
            return [copy(member) for member in value]
        return copy(convert(value))

    return copy(value), replaced


def copy_key(key: object) -> str | float | None:
    while key is not None and not isinstance(key, (str, int, float)):
        key = convert(key)
        if isinstance(key, (list, tuple, dict)):
            raise TypeError('a key of a result must be text or a number, not a %s' % type(key).__name__)
    return key
