"""The first process in the namespaces of a worker. When it exits, the kernel kills all others and removes the mounts.
The worker cannot control it: it is not dumpable, and no process can kill the first one of its own PID namespace."""

from __future__ import annotations

import os
import resource
import select
import signal
import socket

from das_sandbox import landlock, limits, native
from das_sandbox.worker_identity import skip_process_ids

from .calls import CallWatch, apply_filter
from .mounts import Mounts
from .program import continue_in_fork, execute, forbid_imports

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn

    from das_sandbox.json_types import JsonObject

    from .channel import Channel

# The output and the channel of the worker.
WORKER_STREAMS = (1, 3)


class Init:
    def __init__(self, plan: JsonObject, executor: Channel, daemon: socket.socket) -> None:
        self._plan, self._executor, self._daemon = plan, executor, daemon
        self._mounts = Mounts(plan['store'])
        self._step = 'namespaces'
        self._watch: CallWatch

    def run(self) -> NoReturn:
        try:
            self._mount()
            if self._plan.get('isSoftware'):
                self._keep_namespaces()
            self._add_folders()
            self._watch = CallWatch(self._plan, self._mounts.root, self._fall_back, self._announce_network)
            self._serve(*self._start_worker())
        except EOFError:
            pass
        except Exception as fault:
            self._executor.send_failure(self._step, fault)
        finally:
            os._exit(0)

    def _mount(self) -> None:
        plan, mounts = self._plan, self._mounts
        native.prctl(native.PR_SET_PDEATHSIG, signal.SIGKILL)
        # The daemon sends a byte when it has mapped the users.
        if not self._daemon.recv(1):
            raise EOFError
        os.umask(0o022)
        self._step = 'device'
        # The kernel accepts only a descriptor that was opened in the user namespace of the mount.
        device = os.open('/dev/fuse', os.O_RDWR)
        self._step = 'mount'
        mounts.mount_root(device, (plan['uid'], plan['gid']))
        shared_memory = os.path.join(plan['store'], 'shm')
        mounts.mount_shared_memory(shared_memory, plan['sharedMemoryBytes'])
        handles = [device, os.open(shared_memory, os.O_RDONLY)]
        socket.send_fds(self._daemon, [b'.'], handles)
        # If the daemon dies, its descriptor must be the last one. Otherwise the requests would wait forever.
        for handle in handles:
            os.close(handle)

    def _keep_namespaces(self) -> NoReturn:
        """Raises EOFError at the end. No item can see this process, so it stays dumpable, which `setns` requires."""
        self._executor.send({'started': int(os.readlink('/proc/self'))})
        while True:
            self._executor.receive()

    def _add_folders(self) -> None:
        plan, mounts = self._plan, self._mounts
        self._step = 'proc'
        mounts.mount_processes()
        self._step = 'folders'
        mounts.add_node_folders(plan['mounts'], os.path.join(plan['store'], 'shm'))

    def _start_worker(self) -> tuple[int, int]:
        """Returns the worker and the listener of its filter, when it runs its program."""
        skip_process_ids()
        native.prctl(native.PR_SET_DUMPABLE, 0)
        reader, writer = socket.socketpair()
        worker = os.fork()
        if worker == 0:
            self._become_worker(writer)
        for handle in (writer.detach(), *WORKER_STREAMS):
            os.close(handle)
        with reader:
            pid, listeners, *_ = socket.recv_fds(reader, 32, 1)
            if not listeners or reader.recv(1):
                raise EOFError
        self._executor.send({'started': int(pid)})
        return worker, listeners[0]

    def _become_worker(self, report: socket.socket) -> NoReturn:
        """Sends its process ID on the node and its listener to `report`. After a failure, it adds a character."""
        plan = self._plan
        try:
            self._step = 'worker'
            pid = os.readlink(b'/proc/self')
            forbid_imports()
            self._confine()
            self._step = 'connections'
            apply_filter(plan, report, pid)
            self._step = 'folder'
            os.chdir(plan['folder'])
            os.umask(plan['umask'])
            self._step = 'program'
            if plan['isPreloaded']:
                continue_in_fork(plan['argv'][-1], plan['env'])
            execute(plan['argv'], plan['env'])
        except Exception as fault:
            self._executor.send_failure(self._step, fault)
            report.send(b'!')
        finally:
            os._exit(70)

    def _confine(self) -> None:
        """Without capabilities and with the filter, a process cannot leave its root folder."""
        plan = self._plan
        os.setsid()
        native.prctl(native.PR_SET_DUMPABLE, 1)
        os.chroot(self._mounts.root)
        os.chdir('/')
        if 'account' in plan:
            os.setgroups([])
        os.setgid(plan['gid'])
        os.setuid(plan['uid'])
        native.prctl(native.PR_SET_NO_NEW_PRIVS, 1)
        native.drop_capabilities()
        # The program comes from the submitter, and runs before its job sets a limit.
        limits.lower(resource.RLIMIT_NPROC, plan['processes'])
        # The worker shares the network of the node, and often the user ID of its owner.
        # And /proc/self/exe would start the node's Python with the loader of the submitter (CVE-2019-5736).
        landlock.restrict_to_root()

    def _serve(self, worker: int, listener: int) -> None:
        awake, wake = os.pipe2(os.O_NONBLOCK)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        # An item could send this signal, for which Python has a handler.
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        signal.set_wakeup_fd(wake, warn_on_full_buffer=False)
        while not self._reap(worker):
            ready = select.select([self._executor.socket, awake, listener], [], [])[0]
            if awake in ready:
                os.read(awake, 4096)
            # `answer` can read this socket too, so it comes last.
            if self._executor.socket in ready:
                for request in self._executor.receive():
                    self._handle(request)
            if listener in ready:
                self._watch.answer(listener)

    def _fall_back(self, fallback: JsonObject) -> None:
        """Waits for the reply, so an item that ignores its error cannot report a result."""
        self._tell({'fallback': fallback})

    def _announce_network(self) -> None:
        """Waits for the reply, so the executor cannot agree to a take-back after a request has left (ADR 27)."""
        self._tell({'connects': True})

    def _tell(self, notice: JsonObject) -> None:
        self._executor.send(notice)
        has_reply = False
        while not has_reply:
            for message in self._executor.receive():
                if 'reply' in message:
                    has_reply = True
                else:
                    self._handle(message)

    def _reap(self, worker: int) -> bool:
        """Returns whether the worker has ended."""
        while True:
            pid, status = os.waitpid(-1, os.WNOHANG)
            if pid == worker:
                self._executor.send({'ended': os.waitstatus_to_exitcode(status)})
            if pid in (0, worker):
                return pid == worker

    def _handle(self, request: JsonObject) -> None:
        value: JsonObject = {}
        try:
            if request['ask'] == 'show':
                self._mounts.show_later(request['mount'])
            elif request['ask'] == 'watchNetwork':
                value['isConnected'] = self._watch.connections.begin_part()
            else:
                self._mounts.resize_shared_memory(request['bytes'])
            self._executor.send({'reply': request['id'], 'value': value})
        except OSError as fault:
            self._executor.send({'reply': request['id'], 'error': str(fault)})
