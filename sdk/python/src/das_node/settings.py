"""The settings of libraries that change results, and that the workers of a local pool inherit. Both sides use this."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import reduce
from importlib import import_module
from typing import Any, NamedTuple

from . import lost_state

# A module, followed by the names of attributes and by keys. Each key is in a tuple of its own.
Path = tuple[Any, ...]

LOCALE_PARTS = ('LC_COLLATE', 'LC_MONETARY', 'LC_NUMERIC', 'LC_TIME')
NUMPY_PRINTING = {'precision': 8, 'threshold': 1000, 'edgeitems': 3, 'linewidth': 75, 'suppress': False, 'sign': '-'}


class Setting(NamedTuple):
    """Both functions get the module."""

    default: object
    read: Callable[[Any], object]
    write: Callable[[Any, Any], object]


def _write_decimal(decimal: Any, value: tuple[int, str]) -> None:
    for context in (decimal.DefaultContext, decimal.getcontext()):
        context.prec, context.rounding = value


def _read_numpy(numpy: Any) -> object:
    options = numpy.get_printoptions()
    return numpy.geterr(), {name: options[name] for name in NUMPY_PRINTING}


def _write_numpy(numpy: Any, value: tuple[dict[str, str], dict[str, object]]) -> None:
    numpy.seterr(**value[0])
    numpy.set_printoptions(**value[1])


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
        ({'divide': 'warn', 'over': 'warn', 'under': 'ignore', 'invalid': 'warn'}, NUMPY_PRINTING),
        _read_numpy,
        _write_numpy,
    ),
    'csv': Setting(131_072, lambda csv: csv.field_size_limit(), lambda csv, limit: csv.field_size_limit(limit)),
    # Workers with the same seed would repeat each other's numbers. So they only learn that the caller has one.
    lost_state.__name__: Setting(
        False,
        lambda _: lost_state.is_numpy_seeded(),
        lambda _, is_seeded: setattr(lost_state.watch, 'is_seed_expected', is_seeded),
    ),
}

_applied: dict[str | Path, object] = {}


def read_settings() -> dict[str | Path, object]:
    """Returns the settings of this thread that differ from their defaults, by module."""
    loaded = ((name, setting) for name, setting in SETTINGS.items() if name in sys.modules)
    return {name: value for name, setting in loaded if (value := setting.read(sys.modules[name])) != setting.default}


def apply_settings(settings: Mapping[str | Path, object]) -> bool:
    """Applies the settings that the caller has changed, so that an initializer's settings remain. Returns if it did."""
    if settings == _applied:
        return False
    for name in {*settings, *_applied}:
        if not isinstance(name, str):
            if name in settings and (name, settings[name]) not in _applied.items():
                _assign(name, settings[name])
        elif settings.get(name) != _applied.get(name):
            SETTINGS[name].write(import_module(name), settings.get(name, SETTINGS[name].default))
    _applied.clear()
    _applied.update(settings)
    return True


def follow_step(owner: Any, step: Any) -> Any:
    """Returns the attribute or the entry that a step of a `Path` names."""
    return getattr(owner, step) if isinstance(step, str) else owner[step[0]]


def _assign(path: Path, value: object) -> None:
    module, *steps, last = path
    # A sandbox can lack a package that only the caller needs.
    with suppress(ImportError, AttributeError):
        owner = reduce(follow_step, steps, import_module(module))
        if isinstance(last, str):
            setattr(owner, last, value)
        else:
            owner[last[0]] = value
