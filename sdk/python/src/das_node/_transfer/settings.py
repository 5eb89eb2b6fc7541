"""The settings of libraries that change results, and that the workers of a local pool inherit. Both sides use this."""

from __future__ import annotations

import pickle
import sys
import threading
from collections.abc import Callable, Mapping
from copy import copy
from functools import cache
from importlib import import_module
from typing import Any, NamedTuple

from das_node.errors import DasError

from . import internals, logs, namespace

Values = Mapping[str, Any]
# The values that differ from their defaults, by the name of their module.
Settings = Mapping[str, Values]
# The same, as a worker receives them.
Pickles = Mapping[str, bytes]

DECIMAL = {'prec': 28, 'rounding': 'ROUND_HALF_EVEN', 'Emin': -999_999, 'Emax': 999_999, 'capitals': 1, 'clamp': 0}
DECIMAL_TRAPS = {'DivisionByZero': True, 'InvalidOperation': True, 'Overflow': True}
LOCALE = dict.fromkeys(('LC_COLLATE', 'LC_MONETARY', 'LC_NUMERIC', 'LC_TIME'), 'C')
NUMPY_ERRORS = {'divide': 'warn', 'over': 'warn', 'under': 'ignore', 'invalid': 'warn'}
NUMPY_PRINTING = {'precision': 8, 'threshold': 1000, 'edgeitems': 3, 'linewidth': 75, 'suppress': False, 'sign': '-'}
NUMPY_PRINTING |= {'floatmode': 'maxprec', 'nanstr': 'nan', 'infstr': 'inf', 'legacy': False}
NUMPY = {**NUMPY_ERRORS, **NUMPY_PRINTING}
# These choose the windows of the caller's screen or notebook.
MATPLOTLIB_OMITTED = ('backend', 'backend_fallback', 'interactive')
# In place of the settings of a library, this key has the reason why the caller cannot read them.
UNREADABLE = ' unreadable'
INITIALIZER_HINT = 'use Executor(initializer=…) with a function that sets those that you need'


class Changed(dict[str, Any]):
    """The settings of one library. They arrive as a pickle of their own, because loading them can need the library."""


class Library(NamedTuple):
    """Each function gets the module. A missing default is None. `write` gets only the values that change."""

    read_defaults: Callable[[Any], Values]
    read: Callable[[Any], Values]
    write: Callable[[Any, Values], object]
    is_per_thread: bool = False


def _describe_attributes(defaults: Values, find_owner: Callable[[Any], Any] = lambda module: module) -> Library:
    def read(module: Any) -> Values:
        return {name: getattr(find_owner(module), name) for name in defaults}

    def write(module: Any, values: Values) -> None:
        for name, value in values.items():
            setattr(find_owner(module), name, value)

    return Library(lambda _: defaults, read, write)


def _describe_limit(default: int, getter: str, setter: str) -> Library:
    return Library(
        lambda _: {'limit': default},
        lambda module: {'limit': getattr(module, getter)()},
        lambda module, values: getattr(module, setter)(values['limit']),
    )


def _read_decimal(decimal: Any) -> Values:
    context = decimal.getcontext()
    traps = {signal.__name__: is_set or None for signal, is_set in context.traps.items()}
    return {**traps, **{name: getattr(context, name) for name in DECIMAL}}


def _write_decimal(decimal: Any, values: Values) -> None:
    for context in (decimal.DefaultContext, decimal.getcontext()):
        for name, value in values.items():
            if name in DECIMAL:
                setattr(context, name, value)
            else:
                context.traps[getattr(decimal, name)] = bool(value)


def _read_numpy(numpy: Any) -> Values:
    printing = numpy.get_printoptions()
    return {**numpy.geterr(), **{name: printing[name] for name in (*NUMPY_PRINTING, 'formatter')}}


def _write_numpy(numpy: Any, values: Values) -> None:
    whole = {**_read_numpy(numpy), **values}
    numpy.seterr(**{name: whole.pop(name) for name in NUMPY_ERRORS})
    numpy.set_printoptions(**whole)


@cache
def _read_sklearn_defaults(sklearn: Any) -> Values:
    """Each new thread begins with the defaults."""
    defaults: dict[str, Any] = {}
    thread = threading.Thread(target=lambda: defaults.update(sklearn.get_config()))
    thread.start()
    thread.join()
    return defaults


def _read_matplotlib(values: dict[str, Any]) -> Values:
    # The methods of `rcParams` would choose a backend.
    return {name: value for name, value in dict.items(values) if name not in MATPLOTLIB_OMITTED}


LIBRARIES = {
    'csv': _describe_limit(131_072, 'field_size_limit', 'field_size_limit'),
    'decimal': Library(lambda _: {**DECIMAL, **DECIMAL_TRAPS}, _read_decimal, _write_decimal, is_per_thread=True),
    'locale': Library(
        lambda _: LOCALE,
        lambda locale: {part: locale.setlocale(getattr(locale, part)) for part in LOCALE},
        lambda locale, names: [locale.setlocale(getattr(locale, part), name) for part, name in names.items()],
    ),
    'logging': Library(lambda _: {}, logs.describe_loggers, logs.adopt_loggers),
    'matplotlib': Library(
        cache(lambda matplotlib: _read_matplotlib(matplotlib.rcParamsDefault)),
        lambda matplotlib: _read_matplotlib(matplotlib.rcParams),
        lambda matplotlib, values: matplotlib.rcParams.update(values),
    ),
    'mpmath': _describe_attributes({'prec': 53, 'pretty': False, 'trap_complex': False}, lambda mpmath: mpmath.mp),
    'numpy': Library(lambda _: NUMPY, _read_numpy, _write_numpy, is_per_thread=True),
    'pandas': Library(
        internals.read_pandas_defaults,
        internals.read_pandas_options,
        lambda pandas, values: [pandas.set_option(*entry) for entry in values.items()],
    ),
    'PIL.Image': _describe_attributes({'MAX_IMAGE_PIXELS': 89_478_485}),
    'PIL.ImageFile': _describe_attributes({'LOAD_TRUNCATED_IMAGES': False}),
    'scipy.special': Library(
        lambda special: {name: 'raise' if name == 'memory' else 'ignore' for name in special.geterr()},
        lambda special: special.geterr(),
        lambda special, values: special.seterr(**values),
        is_per_thread=True,
    ),
    'sklearn': Library(
        _read_sklearn_defaults,
        lambda sklearn: sklearn.get_config(),
        lambda sklearn, values: sklearn.set_config(**values),
        is_per_thread=True,
    ),
    'sys': _describe_limit(1000, 'getrecursionlimit', 'setrecursionlimit'),
}


class _ThreadState(threading.local):
    def __init__(self) -> None:
        self.settings: Pickles = {}
        self.values: dict[str, Values] = {}


_thread = _ThreadState()
_process_settings: Pickles = {}
_values: dict[str, Values] = {}
# No call may begin while another thread still applies the settings.
_applying = threading.Lock()


def read_settings() -> Settings:
    """Returns the settings of this thread. A version of a library can have another interface, which fails the calls."""
    settings = {}
    for name, library in LIBRARIES.items():
        module = sys.modules.get(name)
        if module is None or getattr(module.__spec__, '_initializing', False):
            continue
        try:
            defaults, values = library.read_defaults(module), library.read(module)
            if changed := {key: copy(value) for key, value in values.items() if value != defaults.get(key)}:
                settings[name] = Changed(changed)
        except Exception as error:
            settings[name] = Changed({UNREADABLE: repr(error)})
    return settings


def apply_settings(settings: Pickles) -> None:
    """Applies only what the caller has changed since the last call, so that the settings of an initializer remain."""
    global _process_settings
    if settings is _process_settings and settings is _thread.settings:
        return
    with _applying:
        for name, library in LIBRARIES.items():
            old, values = (_thread.settings, _thread.values) if library.is_per_thread else (_process_settings, _values)
            if old.get(name) != settings.get(name):
                values[name] = _write_changes(name, values.get(name, {}), settings.get(name))
        _process_settings = _thread.settings = settings


def _write_changes(name: str, old: Values, pickled: bytes | None) -> Values:
    """Returns the values that now differ from their defaults."""
    try:
        library, module = LIBRARIES[name], import_module(name)
    except ModuleNotFoundError:
        # A sandbox can lack a package that only the caller needs.
        return old
    try:
        new: Values = pickle.loads(pickled) if pickled else {}
    except Exception as error:
        new = {UNREADABLE: repr(error)}
    if UNREADABLE in new:
        if namespace.has_initializer:
            return old
        raise DasError(f'calls cannot get your settings of {name}: {new[UNREADABLE]}', hint=INITIALIZER_HINT)
    restored = {key: library.read_defaults(module).get(key) for key in old if key not in new}
    changed = {key: value for key, value in new.items() if key not in old or value != old[key]}
    library.write(module, {**restored, **changed})
    return new
