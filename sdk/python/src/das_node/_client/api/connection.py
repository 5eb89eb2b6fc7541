"""HTTP requests to a cluster: persistent connections, deadlines, and failover to other nodes."""

from __future__ import annotations

import json
import os
import socket
import ssl
import threading
import time
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from contextvars import ContextVar
from functools import partial
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from typing import Any, TypeVar
from urllib.parse import urlsplit
from weakref import WeakSet, finalize

from das_node._client.lifetime import reset_now_and_after_fork
from das_node.errors import DasError, DasWarning, NotReachable, Refused

from .discovery import Endpoint, refresh_nodes, select_addresses, start_cluster
from .models import Node
from .trust import create_context, explain_certificate

T = TypeVar('T')

# A node that is silent for this time counts as lost (s). It is well below the lease of a session.
SILENCE_MAX = 15.0
# Time after which the user learns that no node responds (s).
WARN_AFTER = 10.0
# The shortest and the longest pause after all nodes have failed (s).
ROUND_PAUSE = 0.25
ROUND_PAUSE_MAX = 3.0
NODES_MAX_AGE = 5.0
# Time between two questions to `das` while a local node is down (s). Each starts a process.
REFRESH_PAUSE = 2.0
RETRYABLE_STATUSES = (408, 502, 503, 504)
NETWORK_ERRORS = (OSError, HTTPException)
# Time for which a request is repeated if no caller waits for calls (s). A failover of the database takes up to 35 s.
PATIENCE = 60.0
_is_wanted: ContextVar[Callable[[], bool] | None] = ContextVar('das_is_wanted', default=None)


class Connection:
    """Sends requests to one node, and to the next if that one fails. So every request must be safe to repeat."""

    def __init__(self, endpoint: Endpoint) -> None:
        self.endpoint = endpoint
        # How often all nodes have failed a request.
        self.breaks = 0
        # The first thread that notices a break takes this lock. So each break causes one warning.
        self._unwarned = threading.Lock()
        self._current = 0
        self._learned: set[str] = set()
        self._has_responded = False
        self._refreshed_at = -REFRESH_PAUSE
        self._nodes: tuple[float, list[Node]] = (-NODES_MAX_AGE, [])
        self._all: WeakSet[HTTPConnection] = WeakSet()
        self._idle: dict[str, list[HTTPConnection]] = {}
        finalize(self, _close_all, self._idle)
        reset_now_and_after_fork(self)

    def _reset(self) -> None:
        # A stream that stays open in a child would renew the lease of a session after its client has died.
        for http in self._all:
            if http.sock is not None and http.sock.fileno() >= 0:
                os.close(http.sock.detach())
        self._all.clear()
        self._idle.clear()

    def close(self) -> None:
        """Closes the idle sockets. A later request opens a new one."""
        _close_all(self._idle)

    def list_nodes(self) -> list[Node]:
        """Returns the live nodes, as they were at most 5 s ago, and remembers their addresses for a failover."""
        if time.monotonic() - self._nodes[0] >= NODES_MAX_AGE:
            nodes: list[Node] = [node for node in self.call('GET', '/v1/nodes')['nodes'] if node['state'] == 'alive']
            urls, announced = self.endpoint.urls, [node['restUrl'] for node in nodes if 'restUrl' in node]
            given = [url for url in urls if url not in self._learned]
            safe = select_addresses(given, announced, has_ca=self.endpoint.ca is not None)
            learned = [url for url in safe if url not in urls]
            self._learned.update(learned)
            urls += learned
            self._nodes = (time.monotonic(), nodes)
        return self._nodes[1]

    def forget_nodes(self) -> None:
        """Lets the next `list_nodes` ask the cluster."""
        self._nodes = (-NODES_MAX_AGE, [])

    def call(self, method: str, path: str, body: object = None) -> Any:
        """Sends and returns JSON. Raises `Refused` or `NotReachable`."""
        chunks = () if body is None else [json.dumps(body).encode()]
        return json.loads(self.request(method, path, chunks, {'Content-Type': 'application/json'} if chunks else {}))

    def request(self, method: str, path: str, body: Sequence[Any] = (), headers: Mapping[str, str] = {}) -> bytes:
        """Sends the buffers of `body`, and returns the body of the response. Raises `Refused` or `NotReachable`."""
        return self.repeat(partial(self._read, method, path, body, headers))

    def try_request(self, method: str, path: str, headers: Mapping[str, str] = {}, patience: float = 0) -> bytes | None:
        """Like `request`, but returns None after an error, or after `patience` seconds. It starts no cluster."""
        with suppress(DasError):
            return self.repeat(partial(self._read, method, path, (), headers), patience=patience, may_start=False)
        return None

    @contextmanager
    def stream(self, path: str) -> Iterator[HTTPResponse]:
        """Yields the response of the first node that begins one. Reading it can raise the errors of the network."""
        with ExitStack() as stack:
            yield self.repeat(lambda url: stack.enter_context(self.open(url, 'GET', path)))[0]

    def _read(self, method: str, path: str, body: Sequence[Any], headers: Mapping[str, str], url: str) -> bytes:
        with self.open(url, method, path, body, headers) as (response, _):
            return response.read()

    def repeat(self, attempt: Callable[[str], T], *, patience: float | None = None, may_start: bool = True) -> T:
        """Calls `attempt` with one node after the other, until it succeeds or has failed for `patience` seconds.

        Without `patience`, `retry_while` decides, and a long break causes a warning.
        With `may_start`, starts the cluster of this machine again if it has stopped because it was idle.
        """
        failed_at, has_asked = None, False
        refused: NotReachable | None = None
        unstarted: NotReachable | None = None
        while True:
            # Another thread can see the end of the break before this one has noticed the failure of its round.
            urls, first, reason, unwarned = self.endpoint.urls, self._current, None, self._unwarned
            for index in range(first, first + len(urls)):
                try:
                    return attempt(urls[index % len(urls)])
                except (Refused, *NETWORK_ERRORS) as error:
                    if isinstance(error, Refused) and not _is_retryable(error):
                        raise
                    if isinstance(error, ssl.SSLCertVerificationError):
                        refused = explain_certificate(urls[index % len(urls)], error)
                    reason, self._current = error, (index + 1) % len(urls)
                    failed_at = failed_at or time.monotonic()
                    # With a frozen database, each node holds the request, so a whole round can exceed a deadline by far.
                    if patience is None and _is_overdue(time.monotonic() - failed_at):
                        break
            self.breaks += 1
            if may_start and not has_asked and self.endpoint.home is not None and refused is None:
                unstarted, has_asked = self._start_cluster(), True
            elif not self._pause(reason, time.monotonic() - (failed_at or 0), patience, unwarned):
                hint = 'check the cluster with `das status`, or start it with `das up`'
                raise refused or unstarted or NotReachable(self._describe_break(reason), hint=hint)
            else:
                self._find_restarted_nodes()

    def _start_cluster(self) -> NotReachable | None:
        """Returns the reason if the cluster stays stopped. The request then waits, because `das up` may follow."""
        try:
            self.endpoint = start_cluster(self.endpoint)
        except NotReachable as error:
            return error
        return None

    def _find_restarted_nodes(self) -> None:
        """A local node has a new process after a restart, and gets no request until `das` has named that process."""
        endpoint = self.endpoint
        is_down = endpoint.home is not None and not endpoint.are_all_running()
        if is_down and time.monotonic() - self._refreshed_at >= REFRESH_PAUSE:
            self._refreshed_at = time.monotonic()
            self.endpoint = refresh_nodes(endpoint)

    def _pause(
        self, reason: Exception | None, failed_for: float, patience: float | None, unwarned: threading.Lock
    ) -> bool:
        """Waits before the next round of a request. Returns false instead if the request must fail."""
        is_stopped = self.endpoint.home is not None and isinstance(reason, ConnectionRefusedError)
        retries = _should_retry(failed_for, is_stopped=is_stopped) if patience is None else failed_for < patience
        if not (retries and self._has_responded):
            return False
        if patience is None and failed_for >= WARN_AFTER and unwarned.acquire(blocking=False):
            message = f'{self._describe_break(reason)}. The client keeps trying; Ctrl-C stops it'
            warnings.warn_explicit(message, DasWarning, 'das_node', 0)
        time.sleep(min(max(ROUND_PAUSE, failed_for / 50), ROUND_PAUSE_MAX))
        return True

    def _describe_break(self, reason: Exception | None) -> str:
        return f'no node responds at {", ".join(self.endpoint.urls)} ({str(reason) or repr(reason)})'

    @contextmanager
    def open(
        self, url: str, method: str, path: str, body: Sequence[Any] = (), headers: Mapping[str, str] = {}
    ) -> Iterator[tuple[HTTPResponse, socket.socket]]:
        """Yields a successful response of one node, and the socket with which another thread can interrupt it."""
        # The response to an older request does not show that the break has ended.
        was_warned = self._unwarned.locked()
        http, sock, response = self._begin(url, method, path, body, headers)
        try:
            self._has_responded = True
            if response.status >= 300:
                raise _parse_problem(response.status, response.read())
            if was_warned:
                self._unwarned = threading.Lock()
            yield response, sock
        finally:
            if response.isclosed() and http.sock is not None:
                self._idle.setdefault(url, []).append(http)
            else:
                response.close()
                http.close()

    def _create(self, url: str) -> HTTPConnection:
        parts = urlsplit(url)
        if parts.scheme == 'https':
            return HTTPSConnection(parts.netloc, timeout=SILENCE_MAX, context=create_context(self.endpoint.ca))
        self._check_owner(url)
        return HTTPConnection(parts.netloc, timeout=SILENCE_MAX)

    def _check_owner(self, url: str) -> None:
        """After the cluster of a home has stopped, another user can take its ports, get the token, and send pickles."""
        home = self.endpoint.home
        if home is not None and not self.endpoint.is_running(url):
            raise ConnectionRefusedError(f'the cluster in {home} has stopped')

    def _begin(
        self, url: str, method: str, path: str, body: Sequence[Any], headers: Mapping[str, str]
    ) -> tuple[HTTPConnection, socket.socket, HTTPResponse]:
        parts = urlsplit(url)
        headers = {**headers, 'Content-Length': str(sum(map(len, body)))}
        if self.endpoint.token:
            headers['Authorization'] = f'Bearer {self.endpoint.token}'
        while True:
            try:
                http, is_reused = self._idle[url].pop(), True
            except LookupError:
                http, is_reused = self._create(url), False
                self._all.add(http)
            try:
                # A node that refuses a large body responds and closes before it has read all of it.
                with suppress(BrokenPipeError, ssl.SSLEOFError):
                    http.request(method, parts.path + path, iter(body), headers)
                return http, http.sock, http.getresponse()
            except BaseException as error:
                http.close()
                # Nodes close connections that were idle for a while.
                if not (is_reused and isinstance(error, (ConnectionError, ssl.SSLEOFError))):
                    raise


def read_lines(response: HTTPResponse) -> Iterator[list[Any]]:
    """Yields the values of an NDJSON response as they arrive, in batches."""
    begun: list[bytes] = []
    while chunk := response.read1(1 << 20):
        complete, newline, rest = chunk.rpartition(b'\n')
        if newline:
            lines = b''.join([*begun, complete]).split(b'\n')
            begun.clear()
            yield json.loads(b'[%b]' % b','.join(filter(None, lines)))
        begun.append(rest)
    if any(begun) or response.length:
        raise ConnectionError('the response is incomplete')


def _close_all(idle: dict[str, list[HTTPConnection]]) -> None:
    for connections in list(idle.values()):
        with suppress(IndexError):
            while True:
                connections.pop().close()


def _is_retryable(error: Refused) -> bool:
    return error.problem['status'] in RETRYABLE_STATUSES or error.code in ('IDEMPOTENCY_KEY_IN_USE', 'NODE_BUSY')


def _parse_problem(status: int, body: bytes) -> Refused:
    try:
        problem = json.loads(body)
        return Refused(problem['detail'], problem={**problem, 'status': status})
    except (ValueError, TypeError, KeyError):
        text = body[:300].decode(errors='replace')
        return Refused(f'the node responded with status {status} {text}'.strip(), problem={'status': status})


@contextmanager
def retry_while(is_wanted: Callable[[], bool]) -> Iterator[None]:
    """Repeats the failed requests of the block for as long as `is_wanted` returns true."""
    token = _is_wanted.set(is_wanted)
    try:
        yield
    finally:
        _is_wanted.reset(token)


def retry_until(deadline: float | None) -> AbstractContextManager[None]:
    """Repeats the failed requests of the block until a time of `time.monotonic`, or without an end."""
    return retry_while(lambda: deadline is None or time.monotonic() < deadline)


def _should_retry(failed_for: float, *, is_stopped: bool) -> bool:
    """Returns whether to repeat a request that has failed for this time (s).

    `is_stopped`: the cluster of this machine does not run. Unlike a network, it does not come back by itself.
    """
    is_wanted = _is_wanted.get()
    has_time = failed_for < PATIENCE
    return has_time if is_wanted is None else is_wanted() and (has_time or not is_stopped)


def _is_overdue(failed_for: float) -> bool:
    """Returns whether a request whose tries are slow must skip the remaining nodes."""
    return failed_for >= WARN_AFTER and not _should_retry(failed_for, is_stopped=False)
