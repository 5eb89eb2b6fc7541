"""A `concurrent.futures.Executor` whose workers are on all machines of a cluster."""

from __future__ import annotations

import math
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from concurrent import futures
from types import TracebackType
from typing import TYPE_CHECKING, Any, TypeVar

from ._client.api.connection import retry_until
from ._client.jobs.keywords import Options
from ._client.jobs.options import check_keywords
from ._client.pools.feeder import Feeder, count_calls
from ._client.pools.results import Results
from ._client.pools.tally import Tally
from .cluster import Cluster
from .errors import publish

if TYPE_CHECKING:
    from typing_extensions import Unpack

T = TypeVar('T')


@publish
class Executor(futures.Executor):
    """Replaces `ProcessPoolExecutor`. By default, it uses all cores of the cluster that `Cluster()` finds.

    It has at most `max_workers` worker processes. Each of them first calls `initializer(*initargs)`.
    `das jobs` and the dashboard show its calls under `name`.
    `options` replace the keywords of the cluster, but `rate` and `quotas` add limits; see `Options`.
    """

    def __init__(
        self,
        max_workers: int | None = None,
        *,
        cluster: Cluster | None = None,
        initializer: Callable[..., object] | None = None,
        initargs: tuple[Any, ...] = (),
        name: str | None = None,
        **options: Unpack[Options],
    ) -> None:
        keywords = check_keywords({**options, 'max_workers': max_workers, 'name': name})
        if initializer is not None and not callable(initializer):
            raise TypeError('initializer must be a callable')
        self._cluster = cluster or Cluster()
        self._pool = self._cluster._create_pool(initializer and (initializer, initargs), keywords)
        # Dask reads this attribute of the standard executors.
        self._max_workers = self._pool.launcher.max_workers or max(self._cluster.slots, 1)
        weakref.finalize(self, self._pool.close)

    @property
    def calls_by_machine(self) -> dict[str, int]:
        """Like `Cluster.calls_by_machine`, for this executor."""
        return self._pool.launcher.shares.read()

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> futures.Future[T]:
        """Schedules `fn(*args, **kwargs)`. The call runs again only if its node is lost, or with `retries`."""
        return self._pool.submit(fn, args, kwargs)

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
        buffersize: int | None = None,
    ) -> Iterator[T]:
        """Like the built-in `map`. Reads the iterables at once, or `buffersize` inputs ahead of the results.

        `chunksize` has no effect, because the cluster groups the calls itself.
        """
        if buffersize is not None and not isinstance(buffersize, int):
            raise TypeError('buffersize must be an integer or None')
        if buffersize is not None and buffersize < 1:
            raise ValueError('buffersize must be None or > 0')
        tally = Tally(count_calls(iterables), None)
        with retry_until(None if timeout is None else time.monotonic() + timeout):
            feeder = Feeder(self._pool, tally, fn, iterables, ahead=(buffersize or math.inf, math.inf))
        # The results keep this executor alive, because they may still have calls to schedule.
        return Results(feeder, timeout=timeout, on_end=lambda: self)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Accepts no further calls. Submitted calls still run.

        With `cancel_futures`, the calls that have not been sent to the cluster yet are cancelled.
        """
        self._pool.close()
        if cancel_futures:
            self._pool.cancel_queued()
        if wait:
            self._pool.join()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        is_interrupted = isinstance(error, KeyboardInterrupt)
        if is_interrupted:
            self._pool.abort()
        self.shutdown(wait=not is_interrupted)
