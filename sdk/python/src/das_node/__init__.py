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
    'DurableResults',
    'Executor',
    'Job',
    'NoPython',
    'NotReachable',
    'Options',
    'Ref',
    'Refused',
    'RemoteError',
    'Results',
    'SessionLost',
    'VersionMismatch',
    'WorkerCrashed',
    'WorkspaceUnavailable',
]

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .cluster import Cluster
    from .durable_results import DurableResults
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
    from .executor import Executor
    from .keywords import Options
    from .picklers import Ref
    from .results import Results
    from .scripts import Job
else:
    # Every worker imports this package. Its names are loaded on first use, so that workers do not load the client.
    _MODULES = {
        'Cluster': 'cluster',
        'DurableResults': 'durable_results',
        'Executor': 'executor',
        'Job': 'scripts',
        'Options': 'keywords',
        'Ref': 'picklers',
        'Results': 'results',
    }

    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f'module {__name__!r} has no attribute {name!r}')
        return getattr(import_module('.' + _MODULES.get(name, 'errors'), __name__), name)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
