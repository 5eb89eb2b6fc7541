"""Passes values unchanged from one step of a script to the next.

A value that JSON would change becomes the line ` {"$exact":PICKLE,"value":JSON}`. No other line begins with a space, so
data cannot imitate it. `value` is only for people, who see partial results and items.
"""

from __future__ import annotations

import io
import pickle
from binascii import a2b_base64, b2a_base64
from collections import defaultdict

from .convert import INFINITY
from .encode import decode_lines, encode

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

MARK = ' {"$exact":"'
MARK_BYTES = MARK.encode()
ATOMS = frozenset({str, int, bool, type(None)})
# Every interpreter that can run a worker reads this protocol.
PROTOCOL = 5
# A result with a longer pickle is not shown, because its JSON would cost more than the pickle (bytes).
SHOWN_BYTES_MAX = 2048


def is_plain(value: Any) -> bool:
    """Returns whether JSON gives an equal value of the same types. Raises RecursionError for a circular value."""
    kind = type(value)
    if kind is float:
        return abs(value) < INFINITY
    if kind is dict:
        return {str}.issuperset(map(type, value)) and are_plain(value.values())
    return are_plain(value) if kind is list else kind in ATOMS


def are_plain(values: Any) -> bool:
    return ATOMS.issuperset(map(type, values)) or all(map(is_plain, values))


def encode_exact(value: object, shown_bytes_max: float = SHOWN_BYTES_MAX) -> str:
    """Returns the line for a value that another step gets. Raises TypeError."""
    try:
        if is_plain(value):
            return encode(value)
    except RecursionError:
        pass
    pickled = dump(value)
    shown = show(value) if len(pickled) <= shown_bytes_max else 'null'
    return '%s%s","value":%s}' % (MARK, b2a_base64(pickled, newline=False).decode(), shown)


def show(value: object) -> str:
    try:
        return encode(value)
    except (TypeError, ValueError, RecursionError):
        return 'null'


class Pickler(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        """Without the function of `defaultdict(lambda: 0)`, a missing key raises an error, and gives no wrong value."""
        if type(value) is defaultdict and '<' in getattr(value.default_factory, '__qualname__', ''):
            return defaultdict, (), None, None, iter(value.items())
        return NotImplemented


def dump(value: object) -> bytes:
    try:
        return pickle.dumps(value, PROTOCOL)
    except (pickle.PicklingError, AttributeError, TypeError):
        file = io.BytesIO()
    try:
        Pickler(file, PROTOCOL).dump(value)
    except (pickle.PicklingError, AttributeError, TypeError) as fault:
        raise TypeError('a value for the next step must survive pickling, so return data instead: %s' % fault) from None
    return file.getvalue()


def decode_exact(block: bytes) -> list[Any]:
    """Returns the values of a block of lines that an earlier step has written. Raises ValueError."""
    values = decode_lines(block)
    if MARK_BYTES in block:
        for at, line in enumerate(block.split(b'\n')):
            if line.startswith(MARK_BYTES):
                values[at] = load(values[at]['$exact'])
    return values


def load(text: str) -> object:
    try:
        return pickle.loads(a2b_base64(text))
    except Exception as fault:
        raise ValueError('a value of the previous step cannot be loaded: %r' % fault) from fault
