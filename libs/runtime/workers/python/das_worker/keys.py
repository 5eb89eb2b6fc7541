"""Rules for the keys of `reduce`: their canonical JSON, their order, and their bucket (the group of keys that one part
reduces)."""

from __future__ import annotations

import zlib

from .convert import INFINITY, convert
from .encode import encode, to_bytes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

EXACT_FLOAT = 1 << 63


def normal(key: object) -> object:
    """Returns the canonical form of a key: whole floats become integers, and tuples become lists. Raises TypeError or
    ValueError if the value cannot be a key."""
    kind = type(key)
    if key is None or kind in (str, bool, int):
        return key
    if isinstance(key, float):
        if not abs(key) < INFINITY:
            raise ValueError('a key must not be NaN or infinite')
        return int(key) if key.is_integer() and abs(key) < EXACT_FLOAT else float(key)
    if isinstance(key, (list, tuple)):
        return [normal(part) for part in key]
    if isinstance(key, str):
        return str(key)
    if isinstance(key, int):
        return int(key)
    try:
        simpler = convert(key)
    except TypeError:
        simpler = {}
    if isinstance(simpler, dict):
        raise TypeError('a key must be None, bool, number, str, or a list of these; received a %s' % kind.__name__)
    return normal(simpler)


def canonical(key: object) -> str:
    return encode(normal(key))


def bucket_of(text: str, buckets: int) -> int:
    """Returns the bucket of a key from its canonical text. Uses CRC-32, because Python's own hash differs between
    processes."""
    return zlib.crc32(to_bytes(text)) % buckets


def order(key: Any) -> tuple[Any, ...]:
    """Returns the value by which a key is sorted. The order is null < bool < number < string (by code point) <
    array."""
    if key is None:
        return (0,)
    if isinstance(key, bool):
        return (1, key)
    if isinstance(key, (int, float)):
        return (2, key)
    if isinstance(key, str):
        return (3, key)
    return (4, [order(part) for part in key])
