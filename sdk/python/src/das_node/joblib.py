"""The backend `das` of joblib. Importing this module registers it.

>>> with joblib.parallel_backend('das'):
...     GridSearchCV(SVC(), grid, n_jobs=-1).fit(X, y)
"""

from __future__ import annotations

import multiprocessing
import os
import time
import weakref
from collections.abc import Callable
from concurrent import futures
from contextlib import suppress
from contextvars import copy_context
from functools import cache
from typing import Any

from joblib import register_parallel_backend
from joblib.parallel import AutoBatchingMixin, FallbackToBackend, ParallelBackendBase, SequentialBackend

from . import worker
from ._client.pools.pool import Pool
from .cluster import Cluster

# Pools that no loop uses, by cluster and number of threads. Their workers have imported the libraries already.
_spare_pools: weakref.WeakKeyDictionary[Cluster, dict[int | None, list[Pool]]] = weakref.WeakKeyDictionary()
_get_default_cluster = cache(Cluster)


class Batch:
    """A batch that was submitted. joblib 1.2 expects the interface of `multiprocessing.pool.AsyncResult`."""

    def __init__(self, future: futures.Future[Any]) -> None:
        self.future = future

    def get(self, timeout: float | None = None) -> Any:
        if not futures.wait([self.future], timeout).done:
            raise multiprocessing.TimeoutError
        return self.future.result()


# joblib submits only two batches per slot in advance. Without batches of several calls, short calls wait for the network.
class DasBackend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    """Runs the batches of joblib on a cluster, by default on the one that `Cluster()` finds.

    Each loop has a session for itself, so that its failure stops no other loop. The next loop reuses the session.
    """

    supports_inner_max_num_threads = True
    supports_retrieve_callback = True
    supports_timeout = True

    def __init__(self, cluster: Cluster | None = None, **options: Any) -> None:
        if unknown := options.keys() - {'nesting_level', 'inner_max_num_threads'}:
            raise TypeError(f"the backend 'das' has no option {min(unknown)}; use cluster=Cluster(…)")
        super().__init__(**options)
        self._given_cluster = cluster
        self._pool: Pool | None = None
        self._unfinished: set[futures.Future[Any]] = set()
        self._batches_max: int | None = None
        self._started_at: float | None = None
        self._context = copy_context()

    @property
    def cluster(self) -> Cluster:
        """The cluster. The first use connects to it, so a program whose loops are sequential needs none."""
        return self._given_cluster or _get_default_cluster()

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        """Returns the number of batches that run at the same time. -1 means all slots, and -2 all but one."""
        if n_jobs == 0:
            raise ValueError('n_jobs == 0 in Parallel has no meaning')
        if n_jobs is None or worker.is_worker():
            return 1
        if n_jobs > 0:
            return n_jobs
        # With 1, joblib would run the calls in this process instead of the only slot.
        return max(self.cluster.slots + 1 + n_jobs, 2 if n_jobs == -1 else 1)

    def configure(self, n_jobs: int | None = 1, parallel: Any = None, **_: Any) -> int:
        n_jobs = self.effective_n_jobs(n_jobs)
        if n_jobs == 1:
            raise FallbackToBackend(SequentialBackend(nesting_level=self.nesting_level))
        self.parallel = parallel
        self._batches_max = n_jobs if n_jobs < self.cluster.slots else None
        return n_jobs

    def start_call(self) -> None:
        # A loop reads each large array once, as with loky. Otherwise, each batch would compute its digest again.
        self._started_at = time.monotonic()
        # joblib submits the later batches from another thread.
        self._context = copy_context()

    def submit(self, func: Callable[[], Any], callback: Callable[[Any], object] | None = None) -> Batch:
        pool = self._pool = self._pool or self._take_pool()
        pool.in_flight_max = self._batches_max
        future = self._context.copy().run(pool.submit, _run_batch, (func,), {}, self._started_at)
        self._unfinished.add(future)
        future.add_done_callback(self._unfinished.discard)
        if callback is not None:
            future.add_done_callback(callback)
        return Batch(future)

    # The name of `submit` before joblib 1.5.
    apply_async = submit

    def retrieve_result_callback(self, future: futures.Future[Any]) -> Any:
        return future.result()

    def get_nested_backend(self) -> tuple[Any, None]:
        return SequentialBackend(nesting_level=(self.nesting_level or 0) + 1), None

    def abort_everything(self, ensure_ready: bool = True) -> None:
        if self._pool is not None and self._unfinished:
            self._pool.abort()

    def terminate(self) -> None:
        pool, self._pool = self._pool, None
        if pool is not None:
            self._get_spare_pools().append(pool)
        self.reset_batch_stats()

    def _get_spare_pools(self) -> list[Pool]:
        return _spare_pools.setdefault(self.cluster, {}).setdefault(self.inner_max_num_threads, [])

    def _take_pool(self) -> Pool:
        with suppress(IndexError):
            return self._get_spare_pools().pop()
        if self.inner_max_num_threads is None:
            return self.cluster._create_own_pool()
        variables = dict.fromkeys(self.MAX_NUM_THREADS_VARS, str(self.inner_max_num_threads))
        # A lambda is pickled by value. A function of this module would make the worker load numpy too early.
        return self.cluster._create_own_pool((lambda: os.environ.update(variables), ()))


def _run_batch(batch: Callable[[], Any]) -> Any:
    """Runs in a worker. The worker imports this module for it, so nested loops can name the backend."""
    return batch()


# joblib's users write to an array for its caller, which works with threads and with `n_jobs=1`.
_run_batch.has_read_only_arrays = True  # type: ignore[attr-defined]
register_parallel_backend('das', DasBackend)
