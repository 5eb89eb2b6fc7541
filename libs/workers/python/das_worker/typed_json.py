"""JSON whose numbers keep their characters. A command gets `1.10` as it was typed, but a float would print as `1.1`."""

from __future__ import annotations

import json

from .encode import encode

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Number(str):
    """The text of a number."""


_decoder = json.JSONDecoder(parse_float=Number, parse_int=Number)


def parse_typed(text: str) -> Any:
    """Returns the value of a JSON text, in which each number is a `Number`. Raises ValueError."""
    return _decoder.decode(text)


def format_typed(value: object) -> str:
    """Returns the compact JSON text of a value from `parse_typed`."""
    if isinstance(value, list):
        return '[%s]' % ','.join(map(format_typed, value))
    if isinstance(value, dict):
        return '{%s}' % ','.join('%s:%s' % (encode(name), format_typed(member)) for name, member in value.items())
    return value if isinstance(value, Number) else encode(value)
