"""The settings of libraries that change results, and that the workers of a local pool inherit. Both sides use this."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from importlib import import_module
from typing import Any, NamedTuple

LOCALE_PARTS = ('LC_COLLATE', 'LC_MONETARY', 'LC_NUMERIC', 'LC_TIME')


class Setting(NamedTuple):
    """Both functions get the module."""

    default: object
    read: Callable[[Any], object]
    write: Callable[[Any, Any], object]


def _write_decimal(decimal: Any, value: tuple[int, str]) -> None:
    for context in (decimal.DefaultContext, decimal.getcontext()):
        context.prec, context.rounding = value


SETTINGS = {
    'sys': Setting(1000, lambda sys: sys.getrecursionlimit(), lambda sys, limit: sys.setrecursionlimit(limit)),
    'decimal': Setting(
        (28, 'ROUND_HALF_EVEN'),
        lambda decimal: (decimal.getcontext().prec, decimal.getcontext().rounding),
        _write_decimal,
    ),
    'locale': Setting(
        ['C'] * len(LOCALE_PARTS),
        lambda locale: [locale.setlocale(getattr(locale, part)) for part in LOCALE_PARTS],
        lambda locale, names: [
            locale.setlocale(getattr(locale, part), name) for part, name in zip(LOCALE_PARTS, names)
        ],
    ),
    'numpy': Setting(
        {'divide': 'warn', 'over': 'warn', 'under': 'ignore', 'invalid': 'warn'},
        lambda numpy: numpy.geterr(),
        lambda numpy, handling: numpy.seterr(**handling),
    ),
}

_applied: dict[str, object] = {}


def read_settings() -> dict[str, object]:
    """Returns the settings of this thread that differ from their defaults, by module."""
    loaded = ((name, setting) for name, setting in SETTINGS.items() if name in sys.modules)
    return {name: value for name, setting in loaded if (value := setting.read(sys.modules[name])) != setting.default}


def apply_settings(settings: Mapping[str, object]) -> bool:
    """Applies the settings that the caller has changed, so that an initializer's settings remain. Returns if it did."""
    if settings == _applied:
        return False
    for name in {*settings, *_applied}:
        if settings.get(name) != _applied.get(name):
            SETTINGS[name].write(import_module(name), settings.get(name, SETTINGS[name].default))
    _applied.clear()
    _applied.update(settings)
    return True
