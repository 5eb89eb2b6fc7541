"""The reaper: removes what workers leave behind, even if the executor was killed. When the executor exits, the reaper
kills all processes that the workers started, deletes their folders, and exits.
While the executor runs, the reaper stops single workers, enforces their limits, and allocates user IDs, so that no
two workers of the machine have the same user ID.

stdin, lines of JSON: {"claim": id} | {"watch": pid, "uid": n, "folder": path, "mark": text, "limits":
{"memoryBytes": n, "processes": n, "total": {"memoryBytes": n}}} |
{"limit": pid, "limits": …, "perProcess": {"NOFILE": [soft, hard]}, "scheduling": {"nice": n}} |
{"limitHits": pid} | {"measure": [idle pids]} | {"spare": pid} | {"end": pid, "keepsFolder": bool} |
{"release": uid}
stdout, lines of JSON. First, and after each change: {"cgroupLimits": the limited ones of "memory" and "processes",
"reason": [why the others are not limited]}. Replies: {"claimed": id, "uid": n or null} | {"limited": pid} |
{"limitHits": pid, "memory": n, "processes": n} | {"measured": [[pid, bytes]], "isLimitRaised": bool} |
{"ended": pid, "memory": n, "processes": n}"""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import sys
import tempfile

# In isolated mode, the module search path does not include the folder of this file.
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import cgroups
import file_locks
from cgroup import MEMORY_MORE
from cgroup_files import family
from das_sandbox.limits import kill_first, limit_process
from das_sandbox.remove_folder import remove_folder
from das_sandbox.title import show_role
from limit_mark import has_mark, set_mark
from memory_watch import MemoryWatch
from resident_memory import read_file
from scheduling import set_scheduling

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

# A program that forks without end must not keep the reaper from its other workers.
SEARCHES_MAX = 100


class UserIds:
    """User IDs that no other reaper of this machine uses. For each ID, this process holds a lock file. The kernel
    releases the lock when the process exits."""

    def __init__(self, base: int, count: int) -> None:
        self._range = range(base, base + count)
        self._held: dict[int, int] = {}

    def claim(self) -> int | None:
        for uid in self._range:
            if uid not in self._held and self._lock(uid):
                return uid
        return None

    def _path(self, uid: int) -> str:
        return '%s/das-uid-%d.lock' % (file_locks.folder(tempfile.gettempdir()), uid)

    def _lock(self, uid: int) -> bool:
        try:
            handle = file_locks.hold(self._path(uid))
        except OSError:
            return False
        if handle is not None:
            self._held[uid] = handle
        return handle is not None

    def adopt(self, uid: int) -> bool:
        """Takes over a user ID that an earlier reaper of the same executor allocated. Returns False if the reaper of
        another executor has allocated it in the meantime."""
        return uid in self._held or self._lock(uid)

    def release(self, uid: int) -> None:
        handle = self._held.pop(uid, None)
        if handle is not None:
            file_locks.free(self._path(uid), handle)


class Reaper:
    def __init__(self, base: int, count: int, scratch: str) -> None:
        self._scratch = scratch
        self._user_ids = UserIds(base, count)
        self._watched: dict[int, JsonObject] = {}
        self._cgroups = cgroups.find(file_locks.folder(os.path.dirname(scratch)))
        self._memory = MemoryWatch()
        self._namespaces = count_namespaces(os.getpid())

    def serve(self) -> None:
        """Handles requests until the executor closes stdin."""
        send(self._cgroups.bound())
        rest = b''
        while True:
            if not select.select([0], [], [], self._memory.check_if_due())[0]:
                continue
            piece = os.read(0, 1 << 16)
            if not piece:
                return
            *lines, rest = (rest + piece).split(b'\n')
            for line in lines:
                self._handle(json.loads(line))

    def _handle(self, request: JsonObject) -> None:
        if 'claim' in request:
            uid = self._user_ids.claim() if os.getuid() == 0 else None
            send({'claimed': request['claim'], 'uid': uid})
        elif 'watch' in request:
            self._watch(request['watch'], request)
        elif 'spare' in request:
            self._watched.get(request['spare'], {})['isSpared'] = True
        elif 'release' in request:
            self._user_ids.release(request['release'])
        elif 'limit' in request:
            self._cgroups.limit(request['limit'], request['limits'])
            self._watch_memory(request['limit'], request['limits'])
            if 'perProcess' in request:
                self._limit_unsandboxed(request['limit'], request['perProcess'])
            if request.get('scheduling'):
                set_scheduling(request['limit'], request['scheduling'])
            send({'limited': request['limit']})
        elif 'limitHits' in request:
            send({'limitHits': request['limitHits'], **self._count_limit_hits(request['limitHits'])})
        elif 'measure' in request:
            send(self._measure(request['measure']))
        elif 'end' in request:
            # Reads the counters of exceeded limits first, because they are deleted with the worker.
            limit_hits = self._count_limit_hits(request['end'])
            (self._stop if request.get('keepsFolder') else self.end)(request['end'])
            send({'ended': request['end'], **limit_hits})

    def _watch(self, pid: int, worker: JsonObject) -> None:
        self._watched[pid] = {**worker, 'hasNamespace': count_namespaces(pid) > self._namespaces}
        for member in family(pid):
            kill_first(member)
        if self._cgroups.add(pid, worker['limits']):
            send(self._cgroups.bound())
        self._watch_memory(pid, worker['limits'])
        if worker['uid'] is not None:
            self._user_ids.adopt(worker['uid'])

    def _limit_unsandboxed(self, pid: int, limits: JsonObject) -> None:
        limit_process(pid, limits)
        if pid in self._watched:
            set_mark(pid, self._watched[pid]['mark'])

    def _watch_memory(self, pid: int, limits: JsonObject) -> None:
        if pid in self._watched and 'memory' not in self._cgroups.list_limited():
            self._memory.limit(pid, limits)

    def _measure(self, idle: list[int]) -> JsonObject:
        """Measures the memory of each worker, and raises the limit of all by the memory of the idle ones."""
        has_cgroups = 'memory' in self._cgroups.list_limited()
        used = self._cgroups.measure(self._watched) if has_cgroups else self._memory.estimate(self._watched)
        idle_bytes = sum(used.get(pid, 0) for pid in idle)
        self._memory.idle_bytes = idle_bytes
        is_applied = self._cgroups.raise_total(idle_bytes)
        running = {pid: size for pid, size in used.items() if pid not in idle}
        # Cgroups v1 refuse a limit below the current use, where v2 would kill the largest process.
        if not is_applied and sum(running.values()) > self._cgroups.total + MEMORY_MORE:
            largest = max(running, key=running.__getitem__)
            self._memory.kill(largest, largest)
        return {'measured': list(used.items()), 'isLimitRaised': idle_bytes > 0 or not is_applied}

    def _count_limit_hits(self, pid: int) -> dict[str, int]:
        hits = self._cgroups.limit_hits(pid)
        return {**hits, 'memory': hits['memory'] + self._memory.kills[pid]}

    def _stop(self, pid: int) -> None:
        worker = self._watched.get(pid)
        # After the first stop, another process can get the ID.
        if worker is None or worker.get('isStopped'):
            return
        worker['isStopped'] = True
        kill_group(pid)
        if worker['uid'] is not None and self._user_ids.adopt(worker['uid']):
            kill_user(worker['uid'])
        elif worker.get('isSpared'):
            self._cgroups.let_go(pid)
        elif not worker['hasNamespace']:
            kill_descendants(pid, worker['mark'])
        self._cgroups.remove(pid)
        self._memory.remove(pid)

    def end(self, pid: int) -> None:
        self._stop(pid)
        worker = self._watched.pop(pid, None)
        if worker is None:
            return
        remove_folder(worker['folder'])
        if worker['uid'] is not None:
            self._user_ids.release(worker['uid'])

    def end_all(self) -> None:
        for pid in list(self._watched):
            self.end(pid)
        self._cgroups.close()
        # Deletes the sockets of fork servers, and the folders of workers that were still being started.
        for name in os.listdir(self._scratch) if os.path.isdir(self._scratch) else ():
            if name.startswith('w-'):
                remove_folder(os.path.join(self._scratch, name))
            elif name.startswith('.n-'):
                with contextlib.suppress(OSError):
                    os.unlink(os.path.join(self._scratch, name))


def send(value: JsonObject) -> None:
    try:
        sys.stdout.write(json.dumps(value) + '\n')
        sys.stdout.flush()
    except OSError:
        pass


def count_namespaces(pid: int) -> int:
    """Returns the number of PID namespaces that contain a process, or 0 if it has exited. The kernel kills the processes
    of a worker that has its own, so they need no search."""
    return sum(line.count(b'\t') for line in read_file(pid, 'status').split(b'\n') if line.startswith(b'NSpid:'))


def kill_group(pid: int) -> None:
    try:
        os.killpg(pid, signal.SIGKILL)
    except (ProcessLookupError, PermissionError):
        pass


def kill_user(uid: int) -> None:
    """Kills all processes of a user ID, including those that left the worker's process group. For this, a child process
    switches to the user and then sends the signal to all processes. The kernel delivers it only to processes of this
    user."""
    child = os.fork()
    if child == 0:
        try:
            os.setgroups([])
            os.setgid(uid)
            os.setuid(uid)
            if os.getuid() == uid != 0:
                os.kill(-1, signal.SIGKILL)
        except OSError:
            pass
        finally:
            os._exit(0)
    os.waitpid(child, 0)


def kill_descendants(worker: int, mark: str) -> None:
    """Kills the processes of a worker that has no user ID of its own, if they left the worker's process group. They are
    in the worker's session, or have inherited its mark in their environment or their limits. The search is repeated,
    because a process can fork before it is killed."""
    killed = {os.getpid()}
    for _ in range(SEARCHES_MAX):
        names = os.listdir('/proc') if os.path.isdir('/proc') else []
        pids = {int(name) for name in names if name.isdigit()} - killed
        found = {pid for pid in pids if is_descendant(pid, worker, mark)}
        if not found:
            return
        for pid in found:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        killed |= found


def is_descendant(pid: int, worker: int, mark: str) -> bool:
    try:
        if os.getsid(pid) == worker or has_mark(pid, mark):
            return True
        with open('/proc/%d/environ' % pid, 'rb') as environment:
            return ('DAS_WORKER=' + mark).encode() in environment.read().split(b'\0')
    except OSError:
        return False


if __name__ == '__main__':
    # Ctrl-C and a stop of the service also signal this process, but only the executor must react. The executor closes
    # stdin when it has finished.
    for ignored in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ignored, signal.SIG_IGN)
    show_role('reaper')
    reaper = Reaper(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3])
    try:
        reaper.serve()
    finally:
        reaper.end_all()
