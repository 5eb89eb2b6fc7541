"""Run Python functions on every machine of a DAS Node cluster.

>>> from das_node import Cluster
>>> with Cluster() as cluster:
...     list(cluster.map(lambda x: x * x, range(4)))
[0, 1, 4, 9]
"""

from __future__ import annotations

from importlib import import_module

__all__ = [
    'CallTimeout',
    'Cluster',
    'DasError',
    'DasWarning',
    'Executor',
    'Fail',
    'Job',
    'NoPython',
    'NotReachable',
    'Options',
    'Ref',
    'Refused',
    'RemoteError',
    'Results',
    'Retry',
    'SessionLost',
    'VersionMismatch',
    'WorkerCrashed',
    'WorkspaceUnavailable',
]

TYPE_CHECKING = False
if TYPE_CHECKING:
    # The reference lists the classes in this order.
    # isort: off
    from .cluster import Cluster
    from .errors import (
        CallTimeout,
        DasError,
        DasWarning,
        NoPython,
        NotReachable,
        Refused,
        RemoteError,
        SessionLost,
        VersionMismatch,
        WorkerCrashed,
        WorkspaceUnavailable,
    )
    from .retrying import Fail, Retry
    from .executor import Executor
    from ._client.jobs.keywords import Options
    from ._transfer.picklers import Ref
    from ._client.pools.results import Results
    from ._client.jobs.scripts import Job
else:
    # Every worker imports this package. Its names are loaded on first use, so that workers do not load the client.
    _MODULES = {
        'Cluster': 'cluster',
        'Executor': 'executor',
        'Fail': 'retrying',
        'Job': '_client.jobs.scripts',
        'Options': '_client.jobs.keywords',
        'Ref': '_transfer.picklers',
        'Results': '_client.pools.results',
        'Retry': 'retrying',
    }

    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f'module {__name__!r} has no attribute {name!r}')
        return getattr(import_module('.' + _MODULES.get(name, 'errors'), __name__), name)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
