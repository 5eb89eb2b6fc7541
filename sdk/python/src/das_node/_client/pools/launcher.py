"""Knows what the jobs of a pool look like, and creates them."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from typing import Any

from das_node._client.api.connection import Connection
from das_node._client.api.objects import Objects
from das_node._client.jobs.modes import Mode
from das_node._client.jobs.options import count_slots
from das_node._client.jobs.quotas import get_program_name
from das_node._client.jobs.submission import Accepted, get_trace_headers
from das_node._transfer.log_files import share_log_files
from das_node._transfer.picklers import ARGUMENTS_INLINE_MAX
from das_node._transfer.preparation import Preparation, hide_token, read_preparation
from das_node._transfer.settings import read_settings

from .calls import Moment
from .pickling import encode
from .shares import Shares

IDLE_MS = 300_000
LEASE_MS = 30_000
# A command line with many files becomes an object, because the parameters of a job are limited (bytes).
PREPARATION_INLINE_MAX = 4 * 1024


class Launcher:
    """Creates the jobs of sessions. Raises `NoPython` at once if it is certain that no node can run them."""

    def __init__(
        self,
        connection: Connection,
        objects: Objects,
        mode: Mode,
        keywords: Mapping[str, Any],
        initializer: object = None,
        cluster_shares: Shares | None = None,
    ) -> None:
        self.connection = connection
        self.objects = objects
        self.mode = mode
        self.shares = Shares(cluster_shares)
        # Only a local worker can open the memory of this process.
        self.may_share = objects.is_workspace_job
        # The keywords that the caller has given. `mode` adds them to each job.
        self.keywords = keywords
        self.max_workers: int | None = keywords.get('max_workers')
        self.batch_size: int | None = keywords.get('batch_size')
        self._id = os.urandom(8).hex()
        self._trace: Mapping[str, str] = {}
        self._moment: Moment | None = None
        self._inspect_nodes()
        now = time.monotonic()
        self._initializer = (
            encode((initializer, read_settings()), objects, now, ARGUMENTS_INLINE_MAX) if initializer else None
        )

    def note_trace(self) -> None:
        """Remembers the active span of the calling thread. The trace of the next job continues it."""
        self._trace = get_trace_headers()

    def capture(self) -> Moment:
        """Returns what a call keeps if it is made now. It is the same object while nothing changes."""
        known = self._moment
        bundle = self.mode.get_bundle(self._initializer.code if self._initializer and not known else ())
        process_context = self.mode.capture()
        preparation = read_preparation(self.objects.is_workspace_job)
        if (
            known
            and known.bundle is bundle
            and known.process_context is process_context
            and known.preparation == preparation
        ):
            return known
        moment = self._moment = Moment(bundle, process_context, preparation)
        return moment

    def open_job(self, moment: Moment, params: Mapping[str, str]) -> Accepted:
        """Creates an open job. Raises `NoPython`, `WorkspaceUnavailable`, `Refused` or `NotReachable`."""
        # The item of another token could forge the outcomes that this process unpickles.
        source = {'open': {'idleMs': IDLE_MS, 'leaseMs': LEASE_MS, 'exclusive': True}}
        preparation = hide_token(moment.preparation, self.connection.endpoint.token)
        spec = {**self.describe_job(preparation), 'input': source, 'keep': False}
        spec['params'].update(params)
        if self.max_workers == 1:
            spec['params']['pool'] = self._id
        return self.mode.submit_session(spec, moment.bundle, moment.process_context, self._trace)

    def describe_job(self, preparation: Preparation) -> dict[str, Any]:
        """Returns the fields of a submission that describe the calls. The keywords replace them."""
        self._inspect_nodes()
        log_files = share_log_files() if self.objects.is_workspace_job else []
        prepared = encode((preparation, log_files), self.objects, time.monotonic(), PREPARATION_INLINE_MAX)
        spec: dict[str, Any] = {
            'name': get_program_name(),
            # Without `itemsPerSlot`, a limit above the number of slots causes a note with advice for `das run`.
            **({'itemsPerSlot': 1} if self.max_workers else {}),
            # Short calls can print all the lines that an attempt may have within one second.
            'limits': {'logLinesPerSecond': 20_000},
            'retries': 0,
            # The exception of the last try becomes the outcome of the call, so the script needs this number too.
            'params': {'retries': self.keywords.get('retries', 0), 'preparation': prepared.text},
            'objects': list(prepared.objects),
        }
        if self._initializer:
            self.objects.restore(self._initializer.objects)
            spec['params']['initializer'] = self._initializer.text
            spec['objects'] += self._initializer.objects
        return spec

    def _inspect_nodes(self) -> None:
        """Adapts to the size of the cluster."""
        nodes = self.connection.list_nodes()
        self.slots = count_slots(nodes, self.mode.hosts)
        self.mode.check_nodes(nodes)
