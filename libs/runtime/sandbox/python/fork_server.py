# The fork server: a Python interpreter that has already loaded the modules of a worker. It starts workers by forking
# itself, which takes 2 ms. To start a new interpreter would take 90 ms, and block the executor for 12 ms.
# The executor runs this text with `python3 -s -X utf8 -c`, after the text of install_modules.py. The fork server runs
# as the executor's own user.
# In a bubblewrap sandbox, each worker has a sandbox init and its own namespaces; see das_sandbox/sandbox_init.py.
#
# Requests arrive on stdin, as lines of JSON.
# The first line: {"modules": …, "sandbox": null or {"network": bool, "users": bool, "proc": bool, "shared": paths}}
# To start a worker: {"fork": id, "folder": path, "uid": n or null, "env": {…}, "exec": [file, …] or none,
# "sharedMemoryBytes": n, "limits": {…}}
# For a worker in a sandbox: {"bind": folder, "as": "code", "packages", "files" or "output", "of": id} |
# {"layer": folder, "of": id} | {"resize": bytes, "of": id}
# Replies and reports go to stdout, as lines of JSON: {"forked": id, "pid": n} | {"failed": id, "reason": text} |
# {"exited": pid, "code": n or null, "signal": n or null} | {"answered": id, "reason": text or null}
#
# A worker connects to the socket `path` (argument 1) three times, once for each of its streams. Each connection starts
# with the worker's ID (32 characters) and one character that identifies the stream.
import ctypes
import errno
import gc
import json
import os
import select
import signal
import socket
import sys
import traceback

# Workers inherit these modules, so they need not import them.
import ast, asyncio, binascii, contextlib, datetime, hashlib, inspect, linecache, marshal, random, struct, types, zlib  # noqa: E401, F401  # isort: skip

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn

    from das_sandbox.json_types import JsonObject
    from install_modules import compiled, install

PR_SET_PDEATHSIG = 1
MESSAGE_BYTES_MAX = 16 * 1024


class DirectWorkers:
    """Workers without a sandbox init. They are child processes of the fork server."""

    def __init__(self, path: str) -> None:
        self._path = path

    def request(self, request: 'JsonObject') -> None:
        fork_server = os.getpid()
        try:
            pid = os.fork()
        except OSError as fault:
            # The machine lacks a resource. The fork server reports this and continues, because its exit would end the
            # running workers.
            return send({'failed': request['fork'], 'reason': str(fault)})
        if pid == 0:
            self._become(request, fork_server)
        send({'forked': request['fork'], 'pid': pid})

    def _become(self, request: 'JsonObject', fork_server: int) -> 'NoReturn':
        from das_sandbox import become_worker

        try:
            os.setsid()
            become_worker.forget_signals()
            become_worker.take_streams(become_worker.call_back(self._path, request['fork']))
            os.chdir(request['folder'])
            become_worker.take_account(request['uid'])
            become_worker.live(request, fork_server)
        except BaseException:
            traceback.print_exc()
        finally:
            os._exit(70)

    def handles(self) -> dict[int, int]:
        return {}

    def exited(self, pid: int, end: 'JsonObject') -> None:
        send({'exited': pid, **end})


class SandboxedWorkers:
    """Workers in a sandbox. Each has a sandbox init. In messages to the executor, the process ID of the init identifies
    the worker."""

    def __init__(self, path: str, sandbox: 'JsonObject') -> None:
        self._path, self._sandbox = path, sandbox
        self._account = (os.getuid(), os.getgid())
        # `_inits`: for each process ID of an init, the worker's ID and the fork server's end of the init's socket.
        # `_ends`: for each process ID of an init, how its worker ended, once the init has reported it.
        self._inits = {}
        self._ends = {}
        # Inits that have closed their socket and are about to exit.
        self._closed = set()

    def request(self, request: 'JsonObject') -> None:
        if 'fork' in request:
            return self._make(request)
        handle = next((handle for name, handle in self._inits.values() if name == request['of']), None)
        try:
            if handle is None:
                raise OSError(errno.ESRCH, 'the worker has exited')
            os.write(handle, json.dumps({key: value for key, value in request.items() if key != 'of'}).encode())
        except OSError as fault:
            send({'answered': request['of'], 'reason': str(fault)})

    def _make(self, request: 'JsonObject') -> None:
        from das_sandbox import native, sandbox_init

        ends = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        # Uses descriptors instead of socket objects. In the forked process, the destructor of a socket object could
        # close another file that has got the same number.
        ours, theirs = (end.detach() for end in ends)
        try:
            pid = native.clone(sandbox_init.namespaces(self._sandbox))
        except OSError as fault:
            os.close(ours)
            os.close(theirs)
            return send({'failed': request['fork'], 'reason': str(fault)})
        if pid == 0:
            sandbox_init.SandboxInit(request, self._sandbox, theirs, self._account).keep(self._path)
        os.close(theirs)
        os.set_blocking(ours, False)
        self._inits[pid] = (request['fork'], ours)

    def handles(self) -> dict[int, int]:
        return {handle: pid for pid, (_, handle) in self._inits.items() if pid not in self._closed}

    def receive(self, pid: int) -> bool:
        """Handles one message of an init. Returns False if no further message is available."""
        name, handle = self._inits[pid]
        try:
            message = os.read(handle, MESSAGE_BYTES_MAX)
        except BlockingIOError:
            return False
        except OSError:
            message = b''
        if not message:
            self._closed.add(pid)
            return False
        report = json.loads(message)
        if 'ready' in report:
            send({'forked': name, 'pid': pid})
        elif 'failed' in report:
            send({'failed': name, 'reason': report['failed']})
        elif 'answer' in report:
            send({'answered': name, 'reason': report['answer']})
        else:
            self._ends[pid] = report['ended']
        return True

    def exited(self, pid: int, end: 'JsonObject') -> None:
        if pid not in self._inits:
            return
        while self.receive(pid):
            pass
        os.close(self._inits.pop(pid)[1])
        self._closed.discard(pid)
        send({'exited': pid, **self._ends.pop(pid, end)})


def reap(workers: 'DirectWorkers | SandboxedWorkers') -> None:
    while True:
        try:
            pid, status = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return
        if pid == 0:
            return
        killed = os.WIFSIGNALED(status)
        workers.exited(
            pid, {'code': None if killed else os.WEXITSTATUS(status), 'signal': os.WTERMSIG(status) if killed else None}
        )


def send(message: 'JsonObject') -> None:
    left = (json.dumps(message) + '\n').encode()
    while left:
        left = left[os.write(1, left) :]


def begin(request: 'JsonObject', path: str) -> 'DirectWorkers | SandboxedWorkers':
    install(request['modules'], compiled)
    from das_sandbox.title import show_role

    show_role('fork server')
    sandbox = request['sandbox']
    if sandbox:
        from das_sandbox import seccomp

        # The workers inherit the filter, so that they need not compute it.
        seccomp.filter_for(os.uname().machine, sandbox['network'], True)
    gc.collect()
    gc.freeze()
    return SandboxedWorkers(path, sandbox) if sandbox else DirectWorkers(path)


def serve(path: str) -> None:
    """Handles requests until the executor exits, which closes stdin."""
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
    for ignored in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ignored, signal.SIG_IGN)
    awake, wake = os.pipe()
    for end in (awake, wake):
        os.set_blocking(end, False)
    signal.signal(signal.SIGCHLD, lambda *_: None)
    signal.set_wakeup_fd(wake)
    rest, workers = b'', None
    while True:
        inits = workers.handles() if workers else {}
        readable, _, _ = select.select([0, awake, *inits], [], [])
        for handle in readable:
            if handle in inits and isinstance(workers, SandboxedWorkers):
                workers.receive(inits[handle])
        if awake in readable:
            os.read(awake, 4096)
            if workers is not None:
                reap(workers)
        if 0 not in readable:
            continue
        piece = os.read(0, 1 << 20)
        if not piece:
            return
        *whole, rest = (rest + piece).split(b'\n')
        for request in map(json.loads, whole):
            if workers is None:
                workers = begin(request, path)
            else:
                workers.request(request)


serve(sys.argv[1])
