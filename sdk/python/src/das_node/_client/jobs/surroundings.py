"""The time zone, the locale and `NODE_ENV` of this process, which each sandbox gets."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from functools import lru_cache
from pathlib import Path

CATEGORIES = 'ALL ADDRESS COLLATE CTYPE IDENTIFICATION MEASUREMENT MESSAGES MONETARY NAME NUMERIC PAPER TELEPHONE TIME'
NAMES = ('TZ', 'NODE_ENV', 'LANGUAGE', 'LANG', *(f'LC_{name}' for name in CATEGORIES.split()))
DEFAULTS = {'TZ': 'UTC', 'LANG': 'C.UTF-8'}
UTC = re.compile(r'(Etc/)?(UTC0?|UCT|Universal|Zulu)')
ZONE_FOLDER = Path('/usr/share/zoneinfo')


def describe_surroundings(variables: Mapping[str, str] = os.environ) -> dict[str, dict[str, str]]:
    """Returns the field `surroundings` of a submission, without the defaults."""
    values = {name: variables.get(name, '') for name in NAMES}
    values['TZ'] = _find_zone(variables.get('TZ', '/etc/localtime').removeprefix(':'))
    # Python sets this variable itself if it starts without a locale (PEP 538).
    if values['LC_CTYPE'] == DEFAULTS['LANG'] and values['LANG'] in ('', DEFAULTS['LANG']):
        del values['LC_CTYPE']
    given = {name: value for name, value in values.items() if value and value != DEFAULTS.get(name)}
    return {'surroundings': given} if given else {}


def _find_zone(given: str) -> str:
    """Returns a value of `TZ` that means the same on any machine."""
    try:
        zone = _name_zone_file(given) if given.startswith('/') else given
    except OSError:
        zone = ''
    return 'UTC' if not zone or UTC.fullmatch(zone) else zone


def _name_zone_file(path: str) -> str:
    content = Path(path).read_bytes()
    # The last line has the present rule of the zone, in the syntax of `TZ` (RFC 9636).
    rule = content[:-1].rpartition(b'\n')[2].decode('latin1') if content.endswith(b'\n') else ''
    if UTC.fullmatch(rule):
        return rule
    found = re.search(r'/zoneinfo[^/]*/(?:posix/)?(.+)$', os.path.realpath(path))
    # A container can mount the zone of its host over the file of UTC.
    return found[1] if found and not UTC.fullmatch(found[1]) else _find_copy(content) or rule


@lru_cache(maxsize=1)
def _find_copy(content: bytes) -> str | None:
    for path in sorted(ZONE_FOLDER.glob('[A-Z]*/**/*')):
        name = str(path.relative_to(ZONE_FOLDER))
        is_candidate = not UTC.fullmatch(name) and path.is_file() and path.stat().st_size == len(content)
        if is_candidate and path.read_bytes() == content:
            return name
    return None
