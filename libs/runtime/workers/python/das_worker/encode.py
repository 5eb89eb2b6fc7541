"""Encodes values as JSON in the form that all nodes use: compact, in UTF-8, and without NaN. Reuses one encoder, which
is five times as fast as json.dumps."""

from __future__ import annotations

import json
import json.encoder
import re

from .convert import convert, simplify

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any

RESULT_BYTES_MAX = 16 * 1024 * 1024
_results = {'most': RESULT_BYTES_MAX}
SURROGATES = re.compile('[\ud800-\udfff]')
_markers = {}
# If `strict` is true, NaN fails its item instead of becoming null.
numbers = {'strict': False}
# The text of a key that may have been a number, a bool or None.
CONVERTED_KEY = re.compile(r'"(?:-?\d[-+.e\d]*|true|false|null)":')


_plain = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(',', ':'), default=convert)
# The encoder in C is not documented, and some interpreters lack it.
_make_encoder = getattr(json.encoder, 'c_make_encoder', None)

if _make_encoder is not None:
    chunks = _make_encoder(_markers, convert, json.encoder.encode_basestring, None, ':', ',', False, False, False)
else:

    def chunks(value: object, _level: int) -> Iterable[str]:
        return (_plain.encode(value),)


def limit_results(most: int) -> None:
    """Sets the maximum size of a result. It applies until this process exits."""
    _results['most'] = min(most, RESULT_BYTES_MAX)


def most_of_result() -> int:
    return _results['most']


def check_result(size: int) -> None:
    """Raises Limit if a result is too large."""
    if size > _results['most']:
        from .failures import Limit

        raise Limit('itemOutput', 'the result has %d bytes; the limit is %d' % (size, _results['most']))


def encode(value: object) -> str:
    """Returns the JSON text of a value. Raises TypeError or ValueError with a message for the user."""
    try:
        text = ''.join(chunks(value, 0))
    except (TypeError, ValueError) as fault:
        return encode_simplified(value, fault)
    except BaseException:
        # The encoder marks the lists and dicts that it is encoding, to detect circular references. An exception leaves
        # these marks behind. They must be removed, or the next value could be rejected as circular.
        _markers.clear()
        raise
    if '":' in text:
        check_keys(value, text)
    return text


def check_keys(value: object, text: str) -> None:
    """Raises TypeError if two keys, such as 1 and '1', have the same text. `text` is the JSON of the value."""
    if CONVERTED_KEY.search(text):
        simplify(value, strict=True)


def describe_value(value: object) -> str:
    """Returns a text of any item or key that is the same in every process, as far as the value has one."""
    try:
        return ''.join(chunks(value, 0))
    except Exception:
        _markers.clear()
        return type(value).__name__


def encode_simplified(value: object, fault: Exception) -> str:
    """Returns the JSON text of a value that the encoder rejected with the exception `fault`. Raises `fault` again,
    unless the reason was a number or a key that can be converted."""
    _markers.clear()
    if not str(fault).startswith(('Out of range float', 'keys must be')):
        raise fault
    simpler = simplify(value, numbers['strict'])
    try:
        return ''.join(chunks(simpler, 0))
    except BaseException:
        _markers.clear()
        raise


def forget_failed() -> None:
    _markers.clear()


def to_bytes(text: str) -> bytes:
    """Encodes text as UTF-8. Lone surrogates, which UTF-8 cannot represent, become JSON escapes."""
    try:
        return text.encode()
    except UnicodeEncodeError:
        return SURROGATES.sub(lambda found: '\\u%04x' % ord(found[0]), text).encode()


def decode_lines(block: bytes) -> list[Any]:
    """Returns the items of a block of JSON lines. Parses the whole block as one array, because that takes 0.44 us per
    item instead of 3.3 us. Raises ValueError."""
    text = block[:-1] if block.endswith(b'\n') else block
    return json.loads(b'[' + text.replace(b'\n', b',') + b']')


def why_not_json(thrown: Exception) -> str:
    """Returns the reason why a result is not JSON. Some messages of the encoder do not name the cause, so they are
    replaced."""
    text = str(thrown)
    if isinstance(thrown, ValueError) and 'Out of range float' in text:
        return 'the result contains NaN, which JSON does not support'
    if isinstance(thrown, ValueError) and 'Circular reference' in text:
        return 'the result contains a circular reference'
    return text


class Number(str):
    """The text of a number. A command gets `1.10` as it was typed, but a float would print as `1.1`."""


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
