"""A session is one open job. Calls become its items, and a thread follows their outcomes."""

from __future__ import annotations

import socket
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any
from urllib.parse import quote

from das_node._client.api.connection import NETWORK_ERRORS, read_lines, retry_while
from das_node._client.api.models import Failure, JobView, to_error
from das_node._client.jobs.submission import Accepted
from das_node._client.jobs.watcher import Watcher
from das_node._transfer.wire import CHUNK_MARK, REPEAT_MARK, REPORT_MARK, SHARED_MARK
from das_node.errors import DasError, Refused, SessionLost

from .calls import Call
from .inbox import Inbox
from .launcher import Launcher
from .outcomes import ChunkOutcome, decode_chunk, decode_crashed_chunk, decode_outcome
from .pickling import store_shared
from .shares import OWN_MACHINE

# With these codes, the job has accepted none of the items, and will accept no others.
CLOSED_CODES = ('JOB_CLOSED', 'JOB_NOT_FOUND')
EXPIRED_CODE = 'JOB_LEASE_EXPIRED'
# Time for which the end of a session is repeated (s). If it does not arrive, the lease ends the job.
CLOSE_PATIENCE = 1.0
# The cluster keeps all items, results and objects of a job until it ends. So a session that has had this many calls,
# and has this age (s), makes way for a new one. The age keeps the cost of new workers small.
RETIRE_CALLS = 1_000
RETIRE_AGE = 900.0


class Session:
    """The calls in flight of one job. The thread that removes a call from `calls` finishes it, so this happens once."""

    def __init__(
        self,
        launcher: Launcher,
        inbox: Inbox,
        job: Accepted,
        on_change: Callable[[], None],
        put_back: Callable[[list[Call]], None],
    ) -> None:
        self.job = job.view['id']
        self.calls: dict[int, Call] = {}
        # Why no further outcome will arrive.
        self.end: DasError | None = None
        # True if the job runs calls whose owners have given up.
        self.has_orphans = False
        # True if the cluster has ended the job, because it has not heard from this client. The calls must be sent again.
        self.is_expired = False
        self._connection = launcher.connection
        self._objects = launcher.objects
        self._shares = launcher.shares
        self._secrets = launcher.mode.variables
        self._inbox = inbox
        self._on_change = on_change
        self._put_back = put_back
        self._manifest = job.manifest
        self._headers = {'Content-Type': 'application/x-ndjson', **(job.manifest.headers if job.manifest else {})}
        self._count = 0
        self._count_at_notes = 0
        self._began = time.monotonic()
        self._named: set[str] = set()
        self._cursor = ''
        self._socket: socket.socket | None = None
        self._is_closed = False
        self._is_sealed = False
        self._closing = threading.Lock()
        self._watcher = Watcher(self._connection, job.view, self._was_active)
        self._thread = threading.Thread(target=self._follow, name='das-results', daemon=True)
        self._thread.start()

    @property
    def is_usable(self) -> bool:
        """Whether new calls may go to this session."""
        is_retired = self._count >= RETIRE_CALLS and time.monotonic() - self._began >= RETIRE_AGE
        return not (self.end or self.has_orphans or self._is_closed or self._is_sealed or is_retired)

    def send(self, calls: Sequence[Call]) -> None:
        """Adds calls to the job. If this raises, the session must not get further calls."""
        # This comes first, so that `take_unconfirmed` finds the calls after any error.
        self.calls.update(enumerate(calls, self._count))
        if self._manifest:
            self._manifest.grant(text for call in calls if call.item for text in call.item.texts)
        for call in calls if self._objects.shared is None else ():
            call.item = call.item and store_shared(call.item, self._objects)
        items = [call.item for call in calls if call.item]
        objects = {digest for item in items for digest in item.objects if digest[0] != SHARED_MARK} - self._named
        query = f'from={self._count}' + (f'&objects={",".join(objects)}' if objects else '')
        texts = [call.item.text + REPEAT_MARK * call.is_repeat for call in calls if call.item]
        body = ('"' + '"\n"'.join(texts) + '"\n').encode()
        owners = {call.owner for call in calls}
        if any(owner.cell for owner in owners):
            self._watcher.printer.place(self._count, (call.owner.cell for call in calls))
        for owner in owners:
            owner.record(self.job, range(self._count, self._count + len(calls)))
        self._objects.restore(objects)
        path = f'/v1/jobs/{self.job}/items?{query}'
        self._connection.request('POST', path, [body], self._headers)
        self._count += len(calls)
        self._named.update(map(str, objects))

    def take(self, is_wanted: Callable[[int, Call], bool] = lambda number, call: True) -> list[Call]:
        """Removes calls from the session, and returns them."""
        numbers = [number for number, call in self.calls.copy().items() if is_wanted(number, call)]
        return [call for number in numbers if (call := self.calls.pop(number, None))]

    def take_unconfirmed(self) -> list[Call]:
        """Removes and returns the calls of a `send` that has raised."""
        return self.take(lambda number, call: number >= self._count)

    def seal(self) -> None:
        """Tells the cluster that no call follows, so that it starts an incomplete batch. The outcomes still arrive."""
        if self._is_sealed:
            return
        self._is_sealed = True
        headers = self._manifest.headers if self._manifest else {}
        # After an error, the stream of the outcomes reports the end of the job or of the connection.
        with suppress(DasError), retry_while(lambda: self.end is None and not self._is_closed):
            self._connection.request('POST', f'/v1/jobs/{self.job}/seal?items={self._count}', headers=headers)

    def close(self) -> None:
        """Ends the job. If it still runs calls, they are stopped."""
        # A second caller waits, because the process may exit as soon as it returns.
        with self._closing:
            if not self._is_closed:
                self._is_closed = True
                self._watcher.stop(0 if self.has_orphans else CLOSE_PATIENCE)
                self._end_job()
                if self._manifest:
                    self._manifest.remove()

    def _was_active(self) -> bool:
        """Returns whether the session has had calls since the last time that this was asked."""
        before, self._count_at_notes = self._count_at_notes, self._count - len(self.calls)
        return before != self._count

    def _end_job(self) -> None:
        path = f'/v1/jobs/{self.job}/cancel' if self.has_orphans else f'/v1/jobs/{self.job}/seal?items={self._count}'
        self._connection.try_request('POST', path, self._manifest.headers if self._manifest else {}, CLOSE_PATIENCE)
        with suppress(OSError):
            if sock := self._socket:
                # The method of a TLS socket would also remove the state that the reading thread uses.
                socket.socket.shutdown(sock, socket.SHUT_RDWR)

    def join(self) -> None:
        """Waits until a closed session has delivered its last outcome."""
        if self._thread is not threading.current_thread():
            self._thread.join()

    def _follow(self) -> None:
        try:
            with retry_while(lambda: not self._is_closed):
                while self.end is None and not self._is_closed:
                    self._connection.repeat(self._read_outcomes, may_start=False)
        except BaseException as error:
            self.is_expired = isinstance(error, Refused) and error.code == 'JOB_NOT_FOUND'
            self.end = SessionLost(f'the results of the job {self.job} are unavailable: {error}')
            self.end.__cause__ = error
            self.has_orphans = not isinstance(error, Refused)
        self._inbox.close()
        self._on_change()

    def _read_outcomes(self, url: str) -> None:
        """Reads from one node until the job or the stream ends. Raises only if the node has delivered nothing."""
        if self._is_closed:
            return
        after = f'&after={quote(self._cursor, safe="")}' if self._cursor else ''
        has_delivered = False
        try:
            path = f'/v1/jobs/{self.job}/results?follow=1&unordered=1{after}'
            with self._connection.open(url, 'GET', path) as opened:
                response, self._socket = opened
                for lines in () if self._is_closed else read_lines(response):
                    has_delivered = True
                    self._handle(lines)
                # The socket must not serve other requests, because `close` shuts it down.
                self._socket = None
        except NETWORK_ERRORS:
            if not has_delivered and not self._is_closed:
                raise
        if not has_delivered and not self._is_closed:
            raise ConnectionError('the stream of results ended early')

    def _handle(self, lines: list[dict[str, Any]]) -> None:
        if any('item' in line for line in lines):
            self._watcher.begin_outcomes(is_last=len(self.calls) <= len(lines))
        for line in lines:
            if 'item' in line:
                # After a failover, the outcomes since the last cursor arrive again.
                if call := self.calls.get(line['item']):
                    self._deliver(call, line)
            elif 'cursor' in line:
                self._cursor = line['cursor']
            elif 'end' in line:
                failure = line['end'].get('error') or Failure(code='JOB_ENDED', message=line['end']['state'])
                self.is_expired = failure['code'] == EXPIRED_CODE
                self.end = to_error(failure, SessionLost, f'the job {self.job} ended before the call: ')
        self._inbox.sweep(self.calls)
        self._on_change()

    def _has_lost_lease(self) -> bool:
        """Raises `Refused` if the job is deleted."""
        view: JobView = self._connection.call('GET', f'/v1/jobs/{self.job}')
        return 'failure' in view and view['failure']['code'] == EXPIRED_CODE

    def _deliver(self, call: Call, line: dict[str, Any]) -> None:
        text, _, node = line.get('value', '').partition(' ')
        decode = partial(self._decode, call)
        if text == SHARED_MARK:
            self._objects.shared = None
            self._put_back([call] if self.calls.pop(line['item'], None) else [])
            return
        error: BaseException | None
        if not text:
            self._watcher.catch_up()
            pieces = line['error'].pop('pieces', None)
            crash = to_error(line['error'])
            value, error = (None, crash) if pieces is None else (decode_crashed_chunk(pieces, crash, decode), None)
        else:
            value, error = (decode_chunk(text, decode), None) if text[0] == CHUNK_MARK else decode(text)
        errors = value.errors.values() if type(value) is ChunkOutcome else [error]
        if (
            any(isinstance(one, Refused) and one.code == 'OBJECT_NOT_FOUND' for one in errors)
            and self._has_lost_lease()
        ):
            # The cluster has deleted the result during a break. The call stays, so that it is sent again.
            return
        if self.calls.pop(line['item'], None):
            if node:
                self._count_calls(node, value)
            call.owner.finish(call, value, error)

    def _count_calls(self, node: str, value: object) -> None:
        machine = OWN_MACHINE if node in self._connection.endpoint.own_nodes else node
        self._shares.add(machine, len(value.values) if type(value) is ChunkOutcome else 1)

    def _decode(self, call: Call, text: str) -> tuple[Any, BaseException | None]:
        if text[0] == REPORT_MARK:
            self._watcher.catch_up()
        value, error = decode_outcome(text, self._inbox, call.owner.cell, self._secrets)
        self._watcher.raised += error is not None
        return value, error
