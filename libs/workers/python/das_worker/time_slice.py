"""The time slice of a part. The executor divides a part that an item blocks after its slice. It relies on the rule that
the worker starts no item after the slice."""

from __future__ import annotations

from time import monotonic

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .state import State


def begin_slice(head: JsonObject, state: State) -> float:
    """Returns the time at which the time slice of the part ends, on the clock of `monotonic`. The progress counter
    shows the executor that the slice has begun."""
    run_ms = head.get('runMs')
    if run_ms is None:
        return float('inf')
    end = monotonic() + run_ms / 1000
    state.view[1] += 1
    return end
