"""Explains the errors of a script whose own `map` hides the built-in function."""

from __future__ import annotations

SHADOWED_MAP = 'this script defines its own `map`, which hides the built-in function: rename yours to map_item to use the built-in `map`'


def explain_map(thrown: BaseException) -> str | None:
    """Returns a hint if the script wanted to call the built-in function `map`, but called its own function with that
    name."""
    frame = thrown.__traceback__
    calls = 0
    while frame is not None:
        code = frame.tb_frame.f_code
        if code.co_name == 'map' and code.co_argcount:
            calls += 1
            # An item is JSON and never a function. So this call was meant for the built-in `map`, for example map(int,
            # words).
            if calls > 1 and callable(frame.tb_frame.f_locals.get(code.co_varnames[0])):
                return SHADOWED_MAP
        if frame.tb_next is None and isinstance(thrown, TypeError) and str(thrown).startswith('map() '):
            return SHADOWED_MAP
        frame = frame.tb_next
    return None
