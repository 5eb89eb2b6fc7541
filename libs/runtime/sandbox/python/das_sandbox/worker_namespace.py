"""Sets up what a worker sees of the machine: its own scratch folder, processes and user. The sandbox init runs this
code."""

from __future__ import annotations

import contextlib
import os

from . import native

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

# Only the fork server and sandbox inits see this folder. It contains the folders of all workers, the executor's socket,
# and the code cache.
HIDDEN = '/.das'
SCRATCH_ROOT = HIDDEN + '/scratch'
CODE_ROOT = HIDDEN + '/code'
SCRATCH = '/tmp'
BOUND = {'code': '/code', 'packages': '/packages', 'files': '/files', 'output': '/output'}
PROGRESS = '.das-progress'
SHARED_MEMORY = '/dev/shm'
# A folder in memory may contain one file for each FILE_BYTES_MIN bytes of its maximum size. The number of files is
# limited, because even empty files use kernel memory.
FILE_BYTES_MIN = 4096
CLOSED = native.MS_NOSUID | native.MS_NODEV


def map_account(uid: int, gid: int) -> None:
    """Maps the user to the same ID in the new user namespace, and prevents that further user namespaces are created
    inside it."""
    for name, text in (('setgroups', 'deny'), ('uid_map', '%d %d 1' % (uid, uid)), ('gid_map', '%d %d 1' % (gid, gid))):
        write('/proc/self/' + name, text)
    # In containers, /proc may be read-only. Then the system call filter alone prevents new namespaces.
    with contextlib.suppress(OSError):
        write('/proc/sys/user/max_user_namespaces', '0')


def write(path: str, text: str) -> None:
    with open(path, 'w') as file:
        file.write(text)


def bind_here(handle: int, path: str) -> None:
    """Mounts a folder at another path and closes its handle. Makes the folder the working directory and mounts `.`,
    because the path of the handle, /proc/self/fd/N, may not exist."""
    try:
        os.fchdir(handle)
        native.mount('.', path, None, native.MS_BIND)
    finally:
        os.chdir('/')
        os.close(handle)


def show_again(path: str, target: str) -> None:
    """Shows a folder, file or link at a second path. Keeps the mounts below it, because they can hide something."""
    os.makedirs(os.path.dirname(target), exist_ok=True)
    if os.path.islink(path):
        return os.symlink(os.readlink(path), target)
    if os.path.isdir(path):
        os.mkdir(target)
    else:
        write(target, '')
    native.mount(path, target, None, native.MS_BIND | native.MS_REC)


class WorkerNamespace:
    """`folder`: the worker's folder on disk, of which the worker sees only the subfolders for its temporary files and its
    output."""

    def __init__(self, request: JsonObject, sandbox: JsonObject, uid: int, gid: int) -> None:
        self._sandbox = sandbox
        self._uid, self._gid = uid, gid
        self._folder_path = os.path.join(SCRATCH_ROOT, request['folder'])
        self._bytes = request['sharedMemoryBytes']
        self.folder = self._code = None

    def prepare(self) -> None:
        native.mount('none', '/', None, native.MS_REC | native.MS_PRIVATE)
        self._show_scratch()
        native.mount('tmpfs', SHARED_MEMORY, 'tmpfs', CLOSED, self._size(self._bytes) + ',mode=1777')
        self._show_progress()
        self._name_account()
        if self._sandbox['proc']:
            native.mount('proc', '/proc', 'proc', CLOSED | native.MS_NOEXEC)
        else:
            self._cover('/proc')
        self.folder = os.open(self._folder_path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        self._code = os.open(CODE_ROOT, os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC)
        self._cover(HIDDEN)

    def protect_processes(self) -> None:
        """Makes /proc read-only. Otherwise a script could lower its `oom_score_adj`, and the kernel might kill the
        database instead of the script when memory is exhausted."""
        if self._sandbox['proc']:
            native.mount(None, '/proc', None, native.MS_REMOUNT | native.MS_RDONLY | native.MS_NOEXEC | CLOSED)

    def _size(self, wanted: int) -> str:
        return 'size=%d,nr_inodes=%d' % (wanted, max(64, wanted // FILE_BYTES_MIN))

    def _show_scratch(self) -> None:
        source = os.path.join(self._folder_path, 'tmp')
        os.makedirs(source, 0o700, exist_ok=True)
        os.chown(source, self._uid, self._gid)
        # The new scratch folder would hide the shared folders inside it.
        for path in self._sandbox['shared']:
            if path.startswith(SCRATCH + '/'):
                show_again(path, source + path[len(SCRATCH) :])
        # The mount inherits nosuid and nodev from the mount that bubblewrap has made.
        native.mount(source, SCRATCH, None, native.MS_BIND | native.MS_REC)

    def _show_progress(self) -> None:
        source = os.path.join(self._folder_path, PROGRESS)
        if os.path.exists(source):
            shown = os.path.join(SCRATCH, PROGRESS)
            os.close(os.open(shown, os.O_WRONLY | os.O_CREAT, 0o600))
            native.mount(source, shown, None, native.MS_BIND)

    def _name_account(self) -> None:
        """Mounts an /etc/passwd and an /etc/group with one line each, because programs look up their own user name,
        group and home folder."""
        self._show_text('/etc/passwd', 'das:x:%d:%d::%s:/bin/sh\n' % (self._uid, self._gid, SCRATCH))
        self._show_text('/etc/group', 'das:x:%d:\n' % self._gid)

    def _show_text(self, path: str, text: str) -> None:
        source = os.path.join(SHARED_MEMORY, '.das-text')
        write(source, text)
        os.chmod(source, 0o444)
        native.mount(source, path, None, native.MS_BIND)
        native.mount(None, path, None, native.MS_REMOUNT | native.MS_BIND | native.MS_RDONLY | CLOSED)
        os.unlink(source)

    def _cover(self, path: str) -> None:
        native.mount(
            'tmpfs', path, 'tmpfs', CLOSED | native.MS_NOEXEC | native.MS_RDONLY, 'size=4k,nr_inodes=1,mode=555'
        )

    def bind(self, name: str, kind: str) -> None:
        """Shows a folder to the worker. `output`: a writable folder inside the worker's folder on disk. Other folders
        belong to the code cache, which is already read-only in the sandbox."""
        root = self.folder if kind == 'output' else self._code
        chosen = os.open(name, os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC, dir_fd=root)
        bind_here(chosen, BOUND[kind])

    def add_layer(self, name: str) -> None:
        """Mounts folders of a layer in the code cache on the empty folders of the code. The worker then sees one tree,
        in which the packages have the same real paths as in a bundle that contains them."""
        code = BOUND['code']
        for path in [path for path, folders, files in os.walk(code) if not folders and not files]:
            chosen = os.open(name + path[len(code) :], os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC, dir_fd=self._code)
            bind_here(chosen, path)

    def resize(self, wanted: int) -> None:
        native.mount(None, SHARED_MEMORY, None, native.MS_REMOUNT | CLOSED, self._size(wanted))
