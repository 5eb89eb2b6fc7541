"""Converts the arrays and tables of numpy and pandas. Their own `tolist` drops names, and turns times into integers."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def convert_numpy(value: Any) -> object:
    """Converts an array or a scalar. Raises TypeError for a duration, whose unit would be lost."""
    kind, names = value.dtype.kind, value.dtype.names
    if kind == 'm':
        raise TypeError('a result of type timedelta64 is not JSON; for seconds, divide it by numpy.timedelta64(1, "s")')
    if kind != 'M' and names is None:
        simpler = value.tolist()
        if type(simpler) is type(value):
            raise TypeError('a result of type %s is not JSON; convert it with float()' % type(value).__name__)
        return simpler
    if value.ndim > 0:
        return list(value)
    if names is not None:
        return {name: value[name] for name in names}
    return None if str(value) == 'NaT' else str(value)


def convert_series(series: Any) -> dict[object, object]:
    """Returns the values by their labels. Raises TypeError if the labels cannot be the keys of an object."""
    if series.index.nlevels > 1 or not series.index.is_unique:
        raise TypeError('the labels of a Series are repeated or have several levels; return series.reset_index()')
    return dict(series.items())


def convert_frame(frame: Any) -> list[dict[object, object]]:
    """Returns the rows. The index becomes columns, unless it has no name and only numbers the rows
    from 0. Raises TypeError if the names of the columns cannot be the keys of an object."""
    index = frame.index
    has_labels = index.names != [None] or index.dtype.kind not in 'iu' or list(index) != list(range(len(index)))
    if frame.columns.nlevels > 1 or not frame.columns.is_unique:
        raise TypeError('the columns of a DataFrame are repeated or have several levels; give each one its own name')
    if any(name is not None and name in frame.columns for name in frame.index.names):
        raise TypeError('the index of a DataFrame has the name of a column; return frame.reset_index(drop=True)')
    return (frame.reset_index() if has_labels else frame).to_dict('records')
