"""All uses of the private names of Python, numpy, pandas and cloudpickle. None of them has a public equivalent.

The names of cloudpickle change only when `_vendor` is updated; `lazy_annotations` overrides one more of them.
`settings` warns if the other libraries change.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable
from functools import cache
from importlib import import_module
from types import CodeType
from typing import Any

from das_node._vendor import cloudpickle

# cloudpickle has no hooks for the parts of a function or a class. These functions identify its reductions.
set_function_state: Callable[..., None] = cloudpickle._function_setstate
set_class_state: Callable[..., None] = cloudpickle._class_setstate
create_plain_class: Callable[..., type] = cloudpickle._make_skeleton_class
# The entry in the state of a function whose elements are unpickled before its variables.
PRELOADED_SLOT = '_cloudpickle_submodules'

# cloudpickle gives each class that it copies an identity. A copy that returns is then the original again.
track_class: Callable[[str, type], object] = cloudpickle._lookup_class_or_track
identify_class: Callable[[type], str] = cloudpickle._get_or_create_tracker_id
# The global variables that cloudpickle copies with the code of a function.
list_copied_globals: Callable[[CodeType], Iterable[str]] = cloudpickle._extract_code_globals


def get_tracked_class(identity: str) -> object:
    return cloudpickle._DYNAMIC_CLASS_TRACKER_BY_ID[identity]


def set_copied_modules(names: set[str]) -> None:
    """The public functions change one module at a time, and raise if another thread has just done the same."""
    cloudpickle._PICKLE_BY_VALUE_MODULES = names


def list_interpreter_flags() -> list[str]:
    """Returns the options with which `multiprocessing` starts an interpreter, such as `-O`."""
    return list(import_module('subprocess')._args_from_interpreter_flags())


def set_parent_process() -> None:
    """Gives `multiprocessing.parent_process` a result. A worker ends with its parent, so the sentinel never closes."""
    process: Any = import_module('multiprocessing.process')
    sentinel, _ = os.pipe()
    process._parent_process = process._ParentProcess('MainProcess', os.getppid(), sentinel)


def list_handlers(logging: Any) -> list[Any]:
    """Returns all handlers, also those behind a queue or a buffer, which belong to no logger."""
    return [reference() for reference in list(logging._handlerList)]


def find_bit_generator() -> Any:
    """Returns the generator behind the functions of `numpy.random`, or None. It is public since numpy 1.24."""
    random = getattr(sys.modules.get('numpy.random'), '__dict__', {})
    if 'get_bit_generator' in random:
        return random['get_bit_generator']()
    return getattr(getattr(random.get('seed'), '__self__', None), '_bit_generator', None)


def get_seed_sequence(generator: Any) -> object:
    """Returns the sequence of seeds of a bit generator, or None. It is public since numpy 1.25."""
    return generator.seed_seq if hasattr(generator, 'seed_seq') else generator._seed_seq


@cache
def read_pandas_defaults(pandas: Any) -> dict[str, Any]:
    """pandas has no public list of its options. A deprecated one is omitted, because it warns when it is read."""
    config = pandas._config.config
    options = config._registered_options.items()
    return {name: option.defval for name, option in options if name not in config._deprecated_options}


def read_pandas_options(pandas: Any) -> dict[str, Any]:
    """Returns the current options. With `get_option`, this would take most of the time of a `submit`."""
    return {name: group[key] for name, group, key in _locate_pandas_options(pandas)}


@cache
def _locate_pandas_options(pandas: Any) -> list[tuple[str, dict[str, Any], str]]:
    """Returns each name with the dictionary and the key of its value."""
    return [(name, *pandas._config.config._get_root(name)) for name in read_pandas_defaults(pandas)]
