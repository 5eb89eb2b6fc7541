"""Converts values of types that JSON does not support. Types are recognized by their names, so that their modules need
not be imported."""

from __future__ import annotations

import json
import operator

from .convert_tables import convert_frame, convert_numpy, convert_series

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

to_list = operator.methodcaller('tolist')
# For each type, the function that converts its values. The key is the type's package and name. The conversion also
# applies to derived types.
TABLES = {
    ('pandas', 'DataFrame'): convert_frame,
    ('polars', 'DataFrame'): lambda value: value.to_dicts(),
    ('pyarrow', 'Table'): lambda value: value.to_pylist(),
}
BY_TYPE = {
    **TABLES,
    ('datetime', 'datetime'): lambda value: value.isoformat(),
    ('datetime', 'date'): lambda value: value.isoformat(),
    ('datetime', 'time'): lambda value: value.isoformat(),
    ('decimal', 'Decimal'): str,
    ('uuid', 'UUID'): str,
    ('pathlib', 'PurePath'): str,
    ('array', 'array'): to_list,
    ('numpy', 'ndarray'): convert_numpy,
    ('numpy', 'generic'): convert_numpy,
    ('pandas', 'Series'): convert_series,
    ('pandas', 'Index'): to_list,
    ('pandas', 'ExtensionArray'): list,
    ('pandas', 'NaTType'): lambda _: None,
    ('pandas', 'NAType'): lambda _: None,
    ('polars', 'Series'): lambda value: value.to_list(),
    ('pyarrow', 'Array'): to_list,
    ('torch', 'Tensor'): to_list,
    ('jaxlib', 'ArrayImpl'): to_list,
    ('cupy', 'ndarray'): to_list,
}
INFINITY = float('inf')
NOT_JSON = 'a result of type %s is not JSON; return dict, list, str, int, float, bool or None'


def convert(value: Any) -> object:
    """Returns a simpler value. The members of that value possibly need a conversion too. Raises TypeError for an
    unsupported type."""
    kind = type(value)
    turn = find_conversion(kind, BY_TYPE)
    if turn is not None:
        return turn(value)
    fields = getattr(kind, '__dataclass_fields__', None)
    if fields is not None:
        return {name: getattr(value, name) for name, field in fields.items() if field._field_type.name == '_FIELD'}
    if hasattr(kind, '__index__'):
        return operator.index(value)
    raise TypeError(NOT_JSON % kind.__name__)


def unpack_table(value: Any) -> Any:
    """Returns the rows of a table, and any other value unchanged. A loop over the table itself would get its columns."""
    turn = find_conversion(type(value), TABLES)
    return value if turn is None else turn(value)


def find_conversion(kind: type, conversions: dict[tuple[str, str], Any]) -> Callable[[Any], object] | None:
    for base in kind.__mro__:
        turn = conversions.get((str(base.__module__).partition('.')[0], base.__name__))
        if turn is not None:
            return turn
    return None


def simplify(value: object, strict: bool) -> object:
    """Returns a copy that contains only types of JSON. NaN becomes None, unless `strict` is set. Raises TypeError or
    ValueError if the copy would lose something else."""
    if isinstance(value, float):
        if abs(value) == INFINITY:
            raise ValueError('the result contains an infinite number, which JSON does not support; return it as str(x)')
        return value if strict or value == value else None
    if value is None or isinstance(value, (str, int)):
        return value
    if isinstance(value, dict):
        copy = {to_key(key): simplify(member, strict) for key, member in value.items()}
        if len(copy) < len(value):
            raise TypeError("two keys of a result have the same text, as 1 and '1' do; return list(d.items()) instead")
        return copy
    if isinstance(value, (list, tuple)):
        return [simplify(member, strict) for member in value]
    return simplify(convert(value), strict)


def to_key(key: object) -> str:
    """Returns the text of a key in JSON."""
    while key is not None and not isinstance(key, (str, int, float)):
        if isinstance(key, (list, tuple, dict, frozenset)):
            message = 'a key of a result must be text or a number, not a %s; return list(d.items()) instead'
            raise TypeError(message % type(key).__name__)
        key = convert(key)
    return key if isinstance(key, str) else json.dumps(key)
