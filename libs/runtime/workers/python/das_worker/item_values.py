"""Calculates the values of placeholders for one item. src/command/render.ts shows the same command to the person."""

from __future__ import annotations

import os
import re
from functools import partial

from .encode import format_typed, parse_typed
from .files import File

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

    from .heads import CommandHead, Placeholder

# Maximum length of an item for a placeholder (bytes). The kernel limits an argument or a variable with its name to
# 128 KiB (MAX_ARG_STRLEN).
ITEM_BYTES_MAX = 127 * 1024
# Shells read a number with a leading zero as octal, and calculate with 64 bits.
INTEGER = re.compile(r'(0|-?[1-9][0-9]{0,18})\Z')
INTEGER_MAX = 2**63 - 1
# Arithmetic runs programs only in the subscript of an array: a[$(program)]. Since bash 5.3, also a[${ program; }].
SUBSTITUTION = re.compile(r'\$[({]|`')
# A value that may be written into a sequence such as {1..9}.
BOUND = re.compile(r'(-?[0-9]+|[A-Za-z])\Z')
REFERENCE = re.compile(r'\$\{(DAS_V[0-9]+)(?:\+"\$\1")?\}')


class BadItem(ValueError):
    """The command cannot receive the item as an argument."""


class ItemValues:
    """The values of an item. `head`: the job; `run`: the values of the placeholders that describe the run, such as `#`;
    `path`: the path of the file, if the item is the name of a file. All methods raise BadItem."""

    def __init__(self, head: CommandHead, item: bytes, run: dict[str, str], path: str | None) -> None:
        rules = head['command'].get('values', {'count': 1})
        self._run, self._path, self._repeats = run, path, bool(rules.get('repeats'))
        self._row = parse_row(item) if head.get('fields') else None
        self._values = [item] if rules.get('count') == 1 else [] if rules.get('count') == 0 else parse_values(item)

    def list_texts(self) -> list[bytes | str]:
        """Returns the values that are texts."""
        return [value for value in self._values if isinstance(value, (bytes, str))]

    def join(self) -> str:
        """Returns all values as one text."""
        return to_argument(' '.join(to_argument(value, 'the item') for value in self._values), 'the item')

    def fill_shell(self, groups: Sequence[str], variables: dict[str, Placeholder]) -> tuple[str, dict[str, str]]:
        """Returns shell text, and the environment variables to which it refers."""
        env: dict[str, str] = {}

        def fill(reference: re.Match[str], at: int) -> str:
            name = reference[1]
            if name not in variables:
                return reference[0]
            value = self._find(variables[name], at)
            if value is None or (variables[name]['use'] == 'bound' and BOUND.match(value)):
                return value or ''
            own = '%s_%d' % (name, at) if at else name
            env[own] = value
            return reference[0].replace(name, own)

        def repeat(group: str) -> str:
            count = self._count([variables[name] for name in REFERENCE.findall(group) if name in variables])
            return ' '.join(REFERENCE.sub(partial(fill, at=at), group) for at in range(count))

        return ''.join(map(repeat, groups)), env

    def fill_word(self, word: Sequence[str | Placeholder]) -> list[str]:
        """Returns the arguments for one word of a program. A placeholder without a value gives none."""
        groups = [word] if self._repeats else [[piece] for piece in word]
        words: list[list[str | None]] = [[]]
        for group in groups:
            for at in range(self._count([piece for piece in group if not isinstance(piece, str)])):
                if at:
                    words.append([])
                words[-1] += [(piece or None) if isinstance(piece, str) else self._find(piece, at) for piece in group]
        is_kept = len(word) == 1
        return [''.join(filter(None, parts)) for parts in words if is_kept or any(part is not None for part in parts)]

    def _count(self, placeholders: Sequence[Placeholder]) -> int:
        """Returns how often a group with these placeholders is written."""
        means_all = any(not ('field' in one or 'position' in one or one['name'] in self._run) for one in placeholders)
        return max(len(self._values), 1) if means_all else 1

    def _find(self, placeholder: Placeholder, at: int) -> str | None:
        """Returns the text for a placeholder in the repetition `at`, or None if the item has no such value."""
        name, position = placeholder['name'], placeholder.get('position', at + 1)
        if 'field' in placeholder:
            return format_field(field_of(self._row, placeholder['field']), placeholder['field'], placeholder)
        if name in self._run:
            return self._run[name]
        if abs(position) > len(self._values):
            return None
        if self._path is not None and not name:
            return format_value(self._path, placeholder, True)
        value = to_argument(self._values[position - (position > 0)], 'the item')
        return format_value(modify(value, name), placeholder, self._path is not None)


def parse_values(item: bytes) -> list[object]:
    """Returns the values of an item that is a JSON array. Raises BadItem."""
    values = parse_row(item)
    if not isinstance(values, list):
        raise BadItem('the command takes several values, but the item is not an array')
    return values


def fits_base(value: str, base: int) -> bool:
    """Returns whether a value has only digits of the base, and fits into an integer of the shell."""
    digits = '0123456789abcdefghijklmnopqrstuvwxyz'[:base]
    return bool(re.fullmatch('(?ai)[%s]{1,64}' % digits, value)) and int(value, base) <= INTEGER_MAX


def format_value(value: str, placeholder: Placeholder, is_file: bool) -> str:
    """Returns the text for one occurrence of a placeholder. Raises BadItem if the shell would evaluate the value."""
    base = placeholder.get('base')
    if base and not fits_base(value, base):
        reason = '{%s} continues a number, so it must have only digits of base %d and at most 64 bits, but it is %r'
        raise BadItem(reason % (placeholder['name'], base, value[:100]))
    if placeholder['use'] == 'integer' and not base and not (INTEGER.match(value) and abs(int(value)) <= INTEGER_MAX):
        reason = 'the shell uses {%s} as a number, so it must be an integer of at most 64 bits without leading zeros, but it is %r'
        raise BadItem(reason % (placeholder['name'], value[:100]))
    if placeholder.get('mayBeEvaluated') and SUBSTITUTION.search(value.partition('[')[2]):
        reason = 'the shell calculates with values that may come from {%s}, so it could run a part of %r; calculate with expr instead'
        raise BadItem(reason % (placeholder['name'], value[:100]))
    return './' + value if is_file and placeholder['use'] == 'argument' and value.startswith('-') else value


def format_field(value: object, field: str, placeholder: Placeholder) -> str:
    """Returns the text for a placeholder that names a field. A file gives its path, and modifiers apply to its name."""
    modifier = placeholder['name'][len(field) :]
    if isinstance(value, File):
        return format_value(modify(value['name'], modifier) if modifier else value['path'], placeholder, True)
    return format_value(modify(to_argument(value, 'the field ' + field), modifier), placeholder, False)


def parse_row(item: bytes) -> object:
    """Returns the value of an item, or None if the item is text."""
    try:
        return parse_typed(item.decode())
    except ValueError:
        return None


def field_of(row: object, field: str) -> object:
    """Returns a field of an item. Null is an empty text, like the cell of a table that it stands for. Raises BadItem."""
    if not isinstance(row, dict) or field not in row:
        raise BadItem('the command uses {%s}, but the item has no such field' % field)
    return '' if row[field] is None else row[field]


def to_argument(value: object, what: str) -> str:
    """Returns a text unchanged, and another value as JSON. Raises BadItem if an argument cannot contain it."""
    try:
        text = value if isinstance(value, (bytes, str)) else format_typed(value)
        data = text if isinstance(text, bytes) else text.encode(errors='surrogateescape')
    except UnicodeEncodeError:
        raise BadItem('%s contains a lone surrogate, which is not valid text' % what) from None
    if b'\0' in data:
        reason = '%s contains a NUL character, which is not possible in an argument; let the command read the item from standard input'
        raise BadItem(reason % what)
    if len(data) > ITEM_BYTES_MAX:
        reason = '%s has %d bytes, but an argument can have at most %d; without {} the command reads the item from standard input'
        raise BadItem(reason % (what, len(data), ITEM_BYTES_MAX))
    # An item can contain any bytes. In JSON, a byte that is not UTF-8 is a lone surrogate (PEP 383).
    return os.fsdecode(data)


def modify(text: str, modifier: str) -> str:
    """Applies a modifier such as `/.` to the value of a placeholder, as GNU parallel does."""
    name = text.rpartition('/')[2]
    stem, dot, _ = name.rpartition('.')
    base = stem if dot else name
    bare = text[: len(text) - len(name)] + base
    folder = text.rstrip('/').rpartition('/')[0].rstrip('/') or ('/' if text.startswith('/') else '.')
    return {'': text, '.': bare, '/': name, '//': folder, '/.': base}[modifier]
