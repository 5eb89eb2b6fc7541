"""The entry point of the package."""

from __future__ import annotations

import os
import threading
import time
import weakref
from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import Future
from datetime import datetime, timedelta
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING, Any, Literal, TypeVar, overload

from ._client.api.connection import Connection, retry_until
from ._client.api.discovery import find_cluster
from ._client.api.objects import Objects
from ._client.jobs.keywords import Options
from ._client.jobs.modes import Mode, select_mode
from ._client.jobs.options import check_batch_size, check_keywords, count_slots
from ._client.jobs.parent import refuse_during_import
from ._client.jobs.quotas import combine_keywords, describe_cluster_quota
from ._client.jobs.scripts import ENQUEUE_PATIENCE, Job, describe_durable_job, run_script
from ._client.jobs.submission import find_job, is_archive
from ._client.jobs.workspace import WorkspaceMode
from ._client.lifetime import reset_now_and_after_fork, shut_down
from ._client.pools.feeder import Feeder, count_calls
from ._client.pools.launcher import Launcher
from ._client.pools.pickling import encode
from ._client.pools.pool import Pool
from ._client.pools.results import Results, format_table
from ._client.pools.shares import Shares
from ._client.pools.tally import Tally, create_bar
from ._transfer.picklers import Ref, SharedPickler
from .errors import DasError, publish

if TYPE_CHECKING:
    from typing_extensions import Unpack

T = TypeVar('T')


@publish
class Cluster:
    """Runs functions on the machines of a cluster. Use it in a `with` block, or call `close`.

    Without `url`, it uses `DAS_URL` or the cluster of this machine, which it starts if necessary. Raises `NotReachable`.

    On Linux, calls have no sandbox by default. They get the interpreter, `sys.path`, working directory,
    environment variables and rights of this process.

    Args:
        url: The address of a node, or of several.
        token: By default `DAS_TOKEN`, the file `DAS_TOKEN_FILE`, or the token of the local cluster.
        max_workers: The maximum number of worker processes, on all machines together. The limit applies separately
            to each running `map`, and to all calls of `submit` together.
        name: The name under which `das jobs` and the dashboard show the calls. By default, the name of your script.
            All processes whose cluster has the same `name` share its `rate`, its pauses and its limits for tenants.
            Without `name`, they need the same script, folder and `rate`; folders with a digit in their name count as equal.
        options: The keywords of `Options`, such as `sandbox`, `memory` or `rate`. They apply to all calls.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        max_workers: int | None = None,
        name: str | None = None,
        **options: Unpack[Options],
    ) -> None:
        refuse_during_import()
        self._given = check_keywords({**options, 'max_workers': max_workers, 'name': name})
        self._quota = describe_cluster_quota(self._given)
        self._connection = Connection(find_cluster(url, token))
        self._connection.list_nodes()
        self._mode = select_mode(self._connection, self._combine({}))
        self._objects = {
            is_workspace_job: Objects(self._connection, is_workspace_job) for is_workspace_job in (False, True)
        }
        self._is_closed = False
        self._shares = Shares()
        self._pools: weakref.WeakSet[Pool] = weakref.WeakSet()
        # Each `map` has a pool for itself, so that cancelling it stops nothing else. The next `map` reuses the workers.
        self._spare_pools: list[Pool] = []
        self._submit_pool: Pool | None = None
        reset_now_and_after_fork(self)

    def _reset(self) -> None:
        self._lock = threading.RLock()

    @property
    def slots(self) -> int:
        """The number of cores that the cluster offers for calls, as it was at most 5 s ago.

        With a sandbox, only the machines that have your minor version of Python count.
        """
        return count_slots(self._mode.select_nodes(self._connection.list_nodes()), self._mode.hosts)

    @property
    def calls_by_machine(self) -> dict[str, int]:
        """The number of finished calls on each machine, such as `{'lab1': 7, 'this machine': 5}`.

        Calls that have raised an exception count too, but calls that end with `WorkerCrashed` or `CallTimeout` do not.
        A batch of joblib counts as one call.
        Tracebacks and `das nodes` show `this machine` under its name in the cluster, by default `node-1`.
        """
        return self._shares.read()

    @overload
    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        ordered: bool = ...,
        errors: Literal['raise'] = ...,
        timeout: float | None = ...,
        progress: bool | None = ...,
        batch_size: None = ...,
        max_workers: int | None = ...,
        name: str | None = ...,
        **options: Unpack[Options],
    ) -> Results[T]: ...

    @overload
    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        ordered: bool = ...,
        errors: Literal['return'],
        timeout: float | None = ...,
        progress: bool | None = ...,
        batch_size: None = ...,
        max_workers: int | None = ...,
        name: str | None = ...,
        **options: Unpack[Options],
    ) -> Results[T | BaseException]: ...

    @overload
    def map(
        self,
        fn: Callable[..., Iterable[T | BaseException] | None],
        *iterables: Iterable[Any],
        ordered: bool = ...,
        errors: Literal['raise'] = ...,
        timeout: float | None = ...,
        progress: bool | None = ...,
        batch_size: int,
        max_workers: int | None = ...,
        name: str | None = ...,
        **options: Unpack[Options],
    ) -> Results[T]: ...

    @overload
    def map(
        self,
        fn: Callable[..., Iterable[T | BaseException] | None],
        *iterables: Iterable[Any],
        ordered: bool = ...,
        errors: Literal['return'],
        timeout: float | None = ...,
        progress: bool | None = ...,
        batch_size: int,
        max_workers: int | None = ...,
        name: str | None = ...,
        **options: Unpack[Options],
    ) -> Results[T | BaseException]: ...

    def map(
        self,
        fn: Callable[..., Any],
        *iterables: Iterable[Any],
        ordered: bool = True,
        errors: Literal['raise', 'return'] = 'raise',
        timeout: float | None = None,
        progress: bool | None = None,
        batch_size: int | None = None,
        max_workers: int | None = None,
        name: str | None = None,
        **options: Unpack[Options],
    ) -> Results[Any]:
        """Like the built-in `map`. Reads at most 10,000 inputs or 8 MiB ahead of the results, so the input may be endless.

        For a list or a range whose calls take less than 0.2 ms, the limit is 100,000 inputs.

        Args:
            ordered: With False, results arrive as they complete.
            errors: With `'return'`, the exception of a call takes the place of its result.
            timeout: Seconds from now after which waiting for a result raises `TimeoutError`.
            progress: Whether to show a bar. By default, it appears in terminals and notebooks if tqdm is installed.
            batch_size: `fn` gets a list of up to this many inputs for each iterable, and returns a list of the same
                length, or None. An element that is an exception fails its input. The last retry runs failed inputs alone.
            max_workers, name, options: Replace the keywords of the cluster for this map, but `rate` and `quotas` add
                limits. See `Options`.
        """
        if not iterables:
            raise TypeError('map needs at least one iterable')
        if errors not in ('raise', 'return'):
            raise ValueError(f"errors must be 'raise' or 'return', not {errors!r}")
        keywords = check_keywords({**options, 'max_workers': max_workers, 'name': name})
        keywords |= check_batch_size(batch_size)
        raises, deadline = errors == 'raise', None if timeout is None else time.monotonic() + timeout
        total = count_calls(iterables)
        tally = Tally(total, create_bar(progress, getattr(fn, '__name__', 'map'), total))
        with retry_until(deadline):
            pool = self._take_spare_pool(keywords) or self._create_own_pool(keywords=keywords)
            feeder = Feeder(pool, tally, fn, iterables)
        # The last batch needs the end of its job, so such a pool serves only one map.
        on_end = pool.close if batch_size else lambda: self._spare_pools.append(pool)
        return Results(feeder, ordered=ordered, raises=raises, timeout=timeout, on_end=on_end)

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        """Schedules `fn(*args, **kwargs)`. The call runs again only if its node is lost, or with `retries`.

        The call gets the arguments, the global variables and the code as they are at `submit`.
        Ctrl-C during `result()` stops all submitted calls.
        """
        with self._lock:
            pool = self._submit_pool = self._submit_pool or self._create_submit_pool()
        return pool.submit(fn, args, kwargs)

    def put(self, value: T) -> Ref[T]:
        """Stores a large value once for many calls. Pass the returned `Ref` as an argument, and the call gets the value.

        Do not change the value in a call, because a worker passes the same object to all of its calls.

        Do not change it in your program either. The cluster deletes a value that is no longer in use, and the next
        call that needs the value uploads it again from the memory of your original arrays.
        """
        return Ref(encode(value, self._get_objects(self._mode), time.monotonic(), 0, kind=SharedPickler))

    def run(
        self,
        script: str | Path,
        *,
        items: Iterable[Any] | None = None,
        params: Mapping[str, Any] | None = None,
        delay: float | timedelta | None = None,
        start_at: datetime | None = None,
        **options: Any,
    ) -> Job:
        """Submits a script or a folder, as `das run` does. Items and parameters must be JSON.

        `options` are the keywords of `Cluster`, and the job options of the REST API in snake case, such as `deadline_ms`.
        Archives always run in a sandbox.

        Args:
            delay: Seconds until the job starts. Without a sandbox, this program must still run at that time.
            start_at: Instead of `delay`, the time at which the job starts. It needs a time zone.
        """
        path, entry = Path(os.path.abspath(script)), options.pop('entry', None)
        own = {'params': dict(params) if params else None, 'delay': delay, 'start_at': start_at}
        keywords = self._combine({**options, **own}, has_items=items is not None)
        if 'idempotency_key' in options:
            raise TypeError('run has no idempotency_key; use enqueue')
        if is_archive(path):
            if keywords.get('sandbox') is False:
                raise ValueError(f'{path.name} is an archive, so it needs sandbox=True')
            keywords['sandbox'] = True
        return run_script(self._connection, select_mode(self._connection, keywords), path, entry, items, is_own=True)

    def enqueue(
        self,
        script: str | Path,
        *,
        items: Iterable[Any] | None = None,
        params: Mapping[str, Any] | None = None,
        idempotency_key: str | None = None,
        metadata: Mapping[str, Any] | None = None,
        delay: float | timedelta | None = None,
        start_at: datetime | None = None,
        **options: Any,
    ) -> Job:
        """Like `run`, but the job runs in a sandbox, and continues without this program. Returns when it is stored.

        Jobs with the same script, `params` and options share their workers, unless you pass `share_workers=False`.
        If the cluster cannot store the job for 30 s, the call raises `NotReachable`, and the job may exist.

        Args:
            idempotency_key: A repeated call with this key returns the same job, even if the code has changed. It raises
                `Refused` if the path of the script, the items, `params` or `context` differ.
            metadata: A small JSON object, which `Job.metadata` returns.
            delay, start_at: As for `run`. A repeated `idempotency_key` keeps the time of the first call.
        """
        path, entry = Path(os.path.abspath(script)), options.pop('entry', None)
        own = {'params': params and dict(params), 'metadata': metadata and dict(metadata)}
        given = {**options, **own, 'idempotency_key': idempotency_key, 'delay': delay, 'start_at': start_at}
        keywords = describe_durable_job(path, entry, self._combine(given, has_items=items is not None))
        with retry_until(time.monotonic() + ENQUEUE_PATIENCE):
            mode = select_mode(self._connection, keywords)
            return run_script(self._connection, mode, path, entry, items, is_own=False)

    def job(self, id: str) -> Job:
        """Returns the job with this ID. Raises `Refused` if there is none.

        `'last'` is the newest job of the current folder, or else the newest of all.
        """
        return Job(self._connection, find_job(self._connection, id), is_own=False)

    def close(self) -> None:
        """Waits for the scheduled calls, also those of executors, and releases the workers."""
        self._close(abort=False)

    def __enter__(self) -> Cluster:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._close(abort=isinstance(error, KeyboardInterrupt))

    def __reduce__(self) -> tuple[Any, ...]:
        raise DasError('a call cannot use the Cluster of its caller', hint='create a new Cluster in the function')

    def __repr__(self) -> str:
        nodes = self._connection.list_nodes()
        return f'<Cluster {self._connection.endpoint.urls[0]}: {len(nodes)} nodes, {self.slots} slots>'

    def _repr_html_(self) -> str:
        nodes = self._connection.list_nodes()
        rows = {node['name']: f'{node["slots"]} slots, Python {node.get("python", "missing")}' for node in nodes}
        return format_table(f'Cluster {self._connection.endpoint.urls[0]}', rows)

    def _close(self, *, abort: bool) -> None:
        with self._lock:
            self._is_closed = True
            pools = list(self._pools)
        shut_down(pools, abort=abort)
        self._connection.close()

    def _create_submit_pool(self) -> Pool:
        with retry_until(None):
            return self._create_own_pool()

    def _take_spare_pool(self, keywords: Mapping[str, Any]) -> Pool | None:
        """Returns the pool of an earlier `map` with the same keywords."""
        with self._lock:
            for pool in reversed(self._spare_pools):
                if pool.launcher.keywords == {**self._given, **keywords}:
                    self._spare_pools.remove(pool)
                    return pool
        return None

    def _combine(self, keywords: Mapping[str, Any], *, has_items: bool = True) -> dict[str, Any]:
        return combine_keywords(self._given, self._quota, keywords, has_items)

    def _get_objects(self, mode: Mode) -> Objects:
        return self._objects[isinstance(mode, WorkspaceMode)]

    def _create_pool(self, initializer: object = None, keywords: Mapping[str, Any] = {}) -> Pool:
        """Returns a pool that ends with this cluster at the latest.

        `initializer` is a function and its arguments. `keywords` replace those of the cluster.
        """
        whole = {**self._given, **keywords}
        mode = select_mode(self._connection, self._combine(keywords)) if keywords else self._mode
        pool = Pool(Launcher(self._connection, self._get_objects(mode), mode, whole, initializer, self._shares))
        with self._lock:
            if self._is_closed:
                raise RuntimeError('cannot schedule new futures after shutdown')
            self._pools.add(pool)
        return pool

    def _create_own_pool(self, initializer: object = None, keywords: Mapping[str, Any] = {}) -> Pool:
        pool = self._create_pool(initializer, keywords)
        weakref.finalize(self, pool.close)
        return pool
