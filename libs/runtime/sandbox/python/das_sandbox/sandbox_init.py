"""The sandbox init of a worker: the first process in its namespaces. It sets up the namespaces, forks the worker and
serves the executor's requests. When the init exits, the kernel kills all processes that the worker started.
The worker cannot control the init. The kernel denies access to the memory of the init (PR_SET_DUMPABLE), and no
process can kill the first process of its own PID namespace.
The init exchanges JSON messages with the fork server over a socket.
From the fork server: {"bind": folder, "as": "code", "packages", "files" or "output"} | {"layer": folder} |
{"resize": bytes}
To the fork server: {"ready": true} | {"failed": text} | {"answer": text or null} | {"ended": {"code": n or null,
"signal": n or null}}"""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import socket

from . import become_worker, limits, native, seccomp
from .title import show_role
from .worker_identity import skip_process_ids
from .worker_namespace import SCRATCH, WorkerNamespace, map_account

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn

    from das_sandbox.json_types import JsonObject

MESSAGE_BYTES_MAX = 16 * 1024
FIRST = 1
CONTROL = 3


def namespaces(sandbox: JsonObject) -> int:
    users = native.CLONE_NEWUSER if sandbox['users'] else 0
    net = 0 if sandbox['network'] else native.CLONE_NEWNET
    return native.CLONE_NEWPID | native.CLONE_NEWNS | native.CLONE_NEWIPC | native.CLONE_NEWUTS | net | users


class SandboxInit:
    # `_start` sets these attributes.
    _control: socket.socket
    _worker: int

    def __init__(self, request: JsonObject, sandbox: JsonObject, control: int, account: tuple[int, int]) -> None:
        self._request = request
        self._sandbox = sandbox
        self._handle = control
        self._own = account
        uid = request['uid']
        self._namespace = WorkerNamespace(request, sandbox, *(account if uid is None else (uid, uid)))

    def keep(self, path: str) -> NoReturn:
        """Sets up the namespaces, forks the worker and serves the executor's requests. Both processes exit in this
        function, so it never returns."""
        try:
            self._start(path)
        except BaseException as fault:
            self._send({'failed': 'its sandbox cannot be created: %s' % fault})
            os._exit(70)
        self._send({'ready': True})
        self._serve()

    def _start(self, path: str) -> None:
        show_role('sandbox')
        os.setsid()
        become_worker.forget_signals()
        self._leave_fork_server()
        native.prctl(native.PR_SET_PDEATHSIG, signal.SIGKILL)
        if self._sandbox['users']:
            # Without root, the reaper cannot do this for a process that is not dumpable.
            limits.kill_first('self')
            map_account(*self._own)
        native.prctl(native.PR_SET_DUMPABLE, 0)
        called = become_worker.call_back(path, self._request['fork'])
        os.chdir('/')
        # The worker's user must be able to read the files that this process creates, even if the umask of the node
        # forbids it.
        os.umask(0o022)
        socket.sethostname('das-' + os.urandom(6).hex())
        self._namespace.prepare()
        skip_process_ids()
        self._namespace.protect_processes()
        self._worker = os.fork()
        if self._worker == 0:
            self._be_worker(called)
        for handle in called:
            os.close(handle)

    def _leave_fork_server(self) -> None:
        """Closes the files that were inherited from the fork server. They include the sockets between the fork server
        and the inits of other workers. An init notices the exit of the fork server only if no other process has the
        fork server's end of its socket."""
        nothing = os.open('/dev/null', os.O_RDWR)
        for number in (0, 1, 2):
            os.dup2(nothing, number)
        self._handle = os.dup2(self._handle, CONTROL)
        os.closerange(CONTROL + 1, become_worker.FILES_MAX)
        self._control = socket.socket(fileno=CONTROL)

    def _be_worker(self, called: list[int]) -> NoReturn:
        try:
            os.setsid()
            become_worker.take_streams(called)
            os.chdir(SCRATCH)
            become_worker.take_account(self._request['uid'])
            native.prctl(native.PR_SET_NO_NEW_PRIVS, 1)
            native.drop_capabilities()
            seccomp.apply(self._sandbox['network'])
            become_worker.live(self._request, FIRST, self._sandbox['users'] and limits.namespaces_are_counted())
        except BaseException:
            import traceback

            traceback.print_exc()
        finally:
            os._exit(70)

    def _serve(self) -> NoReturn:
        awake, wake = os.pipe()
        for end in (awake, wake):
            os.set_blocking(end, False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.signal(signal.SIGTERM, self._forward_sigterm)
        signal.set_wakeup_fd(wake)
        # The worker may have exited before the wake-up pipe existed.
        self._reap()
        while True:
            readable, _, _ = select.select([self._control, awake], [], [])
            if awake in readable:
                os.read(awake, 4096)
                self._reap()
            if self._control in readable:
                self._handle_request()

    def _handle_request(self) -> None:
        message = self._control.recv(MESSAGE_BYTES_MAX)
        if not message:
            # The fork server has exited, so the worker is no longer needed.
            os._exit(70)
        request = json.loads(message)
        try:
            if 'bind' in request:
                self._namespace.bind(request['bind'], request['as'])
            elif 'layer' in request:
                self._namespace.add_layer(request['layer'])
            else:
                self._namespace.resize(request['resize'])
            self._send({'answer': None})
        except OSError as fault:
            self._send({'answer': str(fault)})

    def _forward_sigterm(self, *_: object) -> None:
        with contextlib.suppress(OSError):
            os.killpg(self._worker, signal.SIGTERM)

    def _reap(self) -> None:
        while True:
            try:
                pid, status = os.waitpid(-1, os.WNOHANG)
            except ChildProcessError:
                os._exit(70)
            if pid == 0:
                return
            if pid == self._worker:
                self._send({'ended': end_of(status)})
                os._exit(0)

    def _send(self, message: JsonObject) -> None:
        with contextlib.suppress(OSError):
            os.write(self._handle, json.dumps(message).encode())


def end_of(status: int) -> JsonObject:
    killed = os.WIFSIGNALED(status)
    return {'code': None if killed else os.WEXITSTATUS(status), 'signal': os.WTERMSIG(status) if killed else None}
