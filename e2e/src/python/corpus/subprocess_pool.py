"""A pool that encodes and runs calls as das_node does. Its only worker is a subprocess, and its objects are files."""
import json
import os
import subprocess
import sys
import time
from concurrent.futures import Executor, Future
from pathlib import Path

from das_node._client.api.objects import Objects
from das_node._client.jobs.workspace import WorkspaceMode
from das_node._client.pools.inbox import Inbox
from das_node._client.pools.launcher import Launcher
from das_node._client.pools.outcomes import decode_outcome
from das_node._client.pools.pickling import encode_call, encode_function
from das_node._transfer.handles import describe_key

WORKER = """
import json, os, sys, types
errors = {name: type(name, (Exception,), {}) for name in ('LockError', 'LockTimeout', 'LockLost', 'Fail', 'Retry')}
sys.modules['das'] = types.SimpleNamespace(params=json.loads(input()), node='here', object=str, output_dir=None, **errors)
outcomes = os.fdopen(os.dup(1), 'w')
os.dup2(2, 1)
from das_node._transfer import module_variables
from das_node._worker.job import run_call
module_variables.IS_WORKSPACE_JOB = True
for item in sys.stdin:
    print(run_call(item.strip()), file=outcomes, flush=True)
"""


class FileObjects(Objects):
    def _ensure_stored(self, digest, view):
        if not Path(digest).exists():
            Path(digest).write_bytes(view)


class NoConnection:
    def list_nodes(self):
        return []


class SubprocessPool(Executor):
    def __init__(self, max_workers=None, initializer=None, initargs=()):
        self._objects, self._worker = FileObjects(None, is_workspace_job=True), None
        self._inbox = Inbox(self._objects)
        mode = WorkspaceMode(None, {}, [])
        self._launcher = Launcher(NoConnection(), self._objects, mode, {}, initializer and (initializer, initargs))

    def submit(self, fn, /, *args, **kwargs):
        self._launcher.capture()
        now, future = time.monotonic(), Future()
        call = encode_call(encode_function(fn, self._objects, now), args, kwargs, self._objects, now)
        self._worker = self._worker or self._start_worker()
        print(call.text, file=self._worker.stdin, flush=True)
        value, error = decode_outcome(self._worker.stdout.readline().strip(), self._inbox)
        if error is None:
            future.set_result(value)
        else:
            future.set_exception(error)
        return future

    def shutdown(self, wait=True):
        if self._worker:
            self._worker.kill()
            self._worker.wait()

    def _start_worker(self):
        pipes = {'stdin': subprocess.PIPE, 'stdout': subprocess.PIPE}
        worker = subprocess.Popen([sys.executable, '-c', WORKER], env={**os.environ, **describe_key()}, text=True, **pipes)
        job = self._launcher.describe_job(self._launcher.capture().preparation)
        print(json.dumps({**job['params'], **self._inbox.params}), file=worker.stdin)
        return worker
