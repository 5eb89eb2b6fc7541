"""Converts the items of a part to the input of a command. Text stays as it is, and any other value becomes compact
JSON."""

from __future__ import annotations

import json
from binascii import b2a_base64

from . import failures
from .channel import U32, Channel, Message
from .encode import decode_lines, encode, format_typed, parse_typed, to_bytes
from .reporting import Full

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn

    from das_sandbox.json_types import JsonObject

    from .heads import MapHead

# Number of integer items that are generated at a time.
AHEAD = 4_096


class Refused:
    """An item that the command cannot receive, with the failure that describes the reason."""

    def __init__(self, failure: JsonObject, text: bytes) -> None:
        self.failure = failure
        self.text = text


class Items:
    """The items of a part that have arrived and are not finished. `at`: the number of the first one; `as_json`: items
    that are text are also encoded as JSON."""

    def __init__(self, channel: Channel, head: MapHead, as_json: bool) -> None:
        self.channel, self.as_json = channel, as_json
        self.at, self.to, self.base = head['from'], head['to'], head.get('base')
        self._read: list[bytes | Refused] = []
        self._removed = 0

    def get(self, number: int) -> bytes | Refused:
        """Returns the item with this number as bytes, or Refused. Waits until the item has arrived. Raises Full if the
        executor sends no more items of this part."""
        while number - self.at >= len(self._read) - self._removed:
            self._more()
        return self._read[number - self.at + self._removed]

    def done(self, number: int) -> None:
        """Removes all items before the item with this number."""
        self._removed += number - self.at
        self.at = number
        if self._removed > 1_024:
            del self._read[: self._removed]
            self._removed = 0

    def _more(self) -> None:
        if self.base is not None:
            start = self.at + len(self._read) - self._removed
            stop = min(self.to, start + AHEAD)
            self._read.extend(str(number).encode() for number in range(self.base + start, self.base + stop))
            return
        kind, payload = self.channel.read()
        if kind == Message.PAGE:
            self.add_page(U32.unpack_from(payload)[0], payload[4:])
        elif kind == Message.INPUT_ENDED:
            raise Full

    def add_page(self, count: int, block: bytes) -> None:
        lines = block[:-1].split(b'\n') if count else []
        try:
            values = decode_lines(block)
        except (ValueError, RecursionError, MemoryError):
            values = ()
        if len(values) == count:
            self._read.extend(map(self._text, values, lines))
        else:
            self._read.extend(map(self._parsed, lines))

    def _parsed(self, line: bytes) -> bytes | Refused:
        try:
            [value] = decode_lines(line)
            return self._text(value, line)
        except (ValueError, RecursionError, MemoryError) as thrown:
            reason = 'the item is not JSON: %s' % thrown
            return Refused(failures.describe(thrown, reason, with_traceback=False), line[:1000])

    def _text(self, value: object, line: bytes) -> bytes | Refused:
        if isinstance(value, str):
            if not self.as_json:
                return to_text(value)
        elif type(value) in (int, float, bool):
            return line.strip()
        compact = to_bytes(encode(value))
        if compact == line:
            return line
        try:
            return to_bytes(format_typed(parse_typed(line.decode())))
        except RecursionError:
            return line.strip()


def to_text(value: str) -> bytes | Refused:
    try:
        return value.encode(errors='surrogateescape')
    except UnicodeEncodeError:
        reason = 'the item contains a lone surrogate, which is not valid text; send items to the command as JSON (--set item-format=json)'
        return Refused({'message': reason}, to_bytes(encode(value)))


class NotAResult(ValueError):
    """The output of the command is not a valid result."""


def result_of(text: bytes, as_json: bool) -> bytes:
    """Returns a line of the command's output as JSON. `as_json`: the line must already be JSON. Raises NotAResult."""
    try:
        words = text.decode()
    except UnicodeDecodeError as fault:
        if not as_json:
            return b'{"$bytes":%d,"base64":"%s"}' % (len(text), b2a_base64(text, newline=False))
        raise NotAResult('the command wrote invalid JSON: the byte at %d is not UTF-8' % fault.start) from None
    if not as_json:
        return to_bytes(encode(words))
    try:
        value = json.loads(words, parse_constant=_no_constant)
    except (ValueError, RecursionError, MemoryError) as thrown:
        reason = 'nested too deeply' if isinstance(thrown, RecursionError) else thrown
        raise NotAResult('the command wrote invalid JSON: %s' % reason) from None
    return text.strip() if b'\n' not in text.strip() else to_bytes(encode(value))


def _no_constant(name: str) -> NoReturn:
    raise ValueError('JSON does not support %s' % name)
