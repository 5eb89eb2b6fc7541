"""The module `das`, which describes the current job to the script."""

from __future__ import annotations

import types

from . import objects, retrying
from .output_folder import find_output_dir

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .heads import ScriptHead
    from .state import State

# The members that differ between the items of several jobs.
ITEM_NAMES = ('job', 'context', 'part', 'attempt', 'is_repeat', 'traceparent')


def follow_items(name: str, state: State) -> property:
    """Returns a property that prefers the value of the current item, if that has a place."""

    def get(das: Any) -> object:
        if item := state.find_placed():
            return item.values[name]
        das._read.add(name)
        return vars(das)[name]

    return property(get, lambda das, value: vars(das).update({name: value}))


def make_das(head: ScriptHead, state: State) -> Any:
    properties = {name: follow_items(name, state) for name in ITEM_NAMES}
    das: Any = type('module', (types.ModuleType,), properties)('das', 'Describes the current job to the script.')
    # The names that code outside of a place has read.
    das._read = set()
    das.params = head['params']
    das.node = head['node']
    das.job = head['job']
    das.context = head.get('context', {})
    das.part = None
    das.attempt = None
    das.is_repeat = False
    das.traceparent = None
    das.cancelled = lambda: state.are_results_discarded or bool((item := state.find_placed()) and item.is_cancelled)
    das.output_dir = lambda: find_output_dir(state.output)

    def progress(share: float | None = None) -> None:
        """Reports progress, so that the attempt is not stopped because of the job's timeout."""
        if share is not None:
            float(share)
        state.advance()

    das.progress = progress
    state.locks.teach(das)
    retrying.teach(das)
    objects.teach(das, state)
    return das
