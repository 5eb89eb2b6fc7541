"""The mounts of a worker. The init keeps the root folder of the node, so that it can show further folders later."""

from __future__ import annotations

import contextlib
import os
import re

from das_sandbox import native
from das_sandbox.worker_namespace import CLOSED, FILE_BYTES_MIN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Generator

    from das_sandbox.json_types import JsonObject

MS_MOVE, MS_SLAVE = 1 << 13, 1 << 19
# These folders are in memory, so the init can create mount points in them.
OWN_FOLDERS = ('/dev', '/.das')
# The values of `MountTarget`. They exist from the start, because the worker must never be able to change /.das.
LATER_FOLDERS = ('code', 'packages', 'files', 'output')
DEVICES = ('null', 'zero', 'full', 'random', 'urandom', 'tty')
# All namespaces share the kernel's 4096 pseudo-terminals, so one worker gets only some of them.
TERMINALS_MAX = 256
DEVICE_LINKS = {'fd': '', 'stdin': '/0', 'stdout': '/1', 'stderr': '/2'}


def is_in_own_folder(path: str) -> bool:
    return path.startswith(tuple(folder + '/' for folder in OWN_FOLDERS))


def list_mount_points(plan: JsonObject) -> dict[str, str | None]:
    """Returns what the FUSE server must make up: None for a folder, and an empty text for a file."""
    shown = [mount for mount in plan['mounts'] if not is_in_own_folder(mount['target'])]
    points = {mount['target']: None if os.path.isdir(mount['source'] or '/') else '' for mount in shown}
    return {**dict.fromkeys(('/proc', *OWN_FOLDERS)), **points}


class Mounts:
    """All methods raise OSError."""

    def __init__(self, store: str) -> None:
        self.root, self._stage = os.path.join(store, 'root'), os.path.join(store, 'stage')

    def mount_root(self, device: int, owner: tuple[int, int]) -> None:
        native.mount('none', '/', None, native.MS_REC | MS_SLAVE)
        # `allow_other` admits only this user namespace. On a node of root, the init is not the user of the worker.
        # Another worker that receives a descriptor of this root is therefore unable to walk up from it.
        options = 'fd=%d,rootmode=40000,user_id=%d,group_id=%d,default_permissions,allow_other' % (device, *owner)
        native.mount('das', self.root, 'fuse', CLOSED, options)

    def mount_shared_memory(self, folder: str, size: int) -> None:
        """Mounts the future /dev/shm outside the FUSE mount, which the daemon does not serve yet."""
        native.mount('tmpfs', folder, 'tmpfs', CLOSED, format_size(size) + ',mode=1777')

    def mount_processes(self) -> None:
        """Some containers do not permit this. If /proc were writable, an item could lower its `oom_score_adj`."""
        native.mount('proc', self.root + '/proc', 'proc', CLOSED | native.MS_NOEXEC | native.MS_RDONLY)

    def add_node_folders(self, mounts: list[JsonObject], shared_memory: str) -> None:
        for folder in OWN_FOLDERS:
            native.mount('tmpfs', self.root + folder, 'tmpfs', CLOSED, 'size=64k,nr_inodes=1024,mode=755')
        for name in DEVICES:
            self.show({'source': '/dev/' + name, 'target': '/dev/' + name, 'isWritable': True})
        for name, descriptor in DEVICE_LINKS.items():
            os.symlink('/proc/self/fd' + descriptor, '%s/dev/%s' % (self.root, name))
        self.show({'source': shared_memory, 'target': '/dev/shm', 'isWritable': True})
        create_mount_point(self.root + '/dev/pts', True)
        options = 'newinstance,ptmxmode=666,mode=600,max=%d' % TERMINALS_MAX
        native.mount('devpts', self.root + '/dev/pts', 'devpts', native.MS_NOSUID | native.MS_NOEXEC, options)
        os.symlink('pts/ptmx', self.root + '/dev/ptmx')
        for mount in mounts:
            self.show(mount)
        for name in LATER_FOLDERS:
            os.mkdir('%s/.das/%s' % (self.root, name))
        for folder in OWN_FOLDERS:
            remount(self.root + folder, native.MS_RDONLY)

    def show_later(self, mount: JsonObject) -> None:
        """Shows a folder to a worker that runs already. Its program comes from the submitter, so nothing may be
        writable even for a moment. A new mount is, until it has been made read-only outside the FUSE mount."""
        bind(mount, self._stage)
        native.mount(self._stage, self.root + mount['target'], None, MS_MOVE)

    def show(self, mount: JsonObject) -> None:
        """Applies a `BindMount`."""
        target = self.root + mount['target']
        if is_in_own_folder(mount['target']):
            create_mount_point(target, os.path.isdir(mount['source'] or '/'))
        bind(mount, target)

    def resize_shared_memory(self, size: int) -> None:
        native.mount(None, self.root + '/dev/shm', None, native.MS_REMOUNT | CLOSED, format_size(size))


def bind(mount: JsonObject, target: str) -> None:
    # A link in the target would lead into the root folder of the init, where a job could cover /proc or Python.
    with open_path(target, is_exact=True) as point:
        if not mount['source']:
            return native.mount('tmpfs', point, 'tmpfs', CLOSED | native.MS_RDONLY, 'size=4k,mode=555')
        with open_path(mount['source'], mount.get('isExact', False)) as source:
            native.mount(source, point, None, native.MS_BIND | native.MS_REC)
    if not mount['isWritable']:
        make_read_only(target)


@contextlib.contextmanager
def open_path(path: str, is_exact: bool) -> Generator[str]:
    """Yields an address that keeps its meaning if the path is replaced. `is_exact`: the path must contain no link."""
    handle = os.open(path, os.O_PATH)
    try:
        address = '/proc/self/fd/%d' % handle
        if is_exact and os.readlink(address) != path:
            raise OSError('%s was replaced by a link' % path)
        yield address
    finally:
        os.close(handle)


def format_size(size: int) -> str:
    return 'size=%d,nr_inodes=%d' % (size, max(64, size // FILE_BYTES_MIN))


def create_mount_point(path: str, is_folder: bool) -> None:
    os.makedirs(path if is_folder else os.path.dirname(path), exist_ok=True)
    if not os.path.lexists(path):
        os.mknod(path)


def make_read_only(folder: str) -> None:
    remount(folder, native.MS_RDONLY)
    with open('/proc/self/mountinfo', 'rb') as file:
        escaped = [line.split(b' ')[4] for line in file]
    for point in escaped:
        path = os.fsdecode(re.sub(rb'\\([0-7]{3})', lambda found: bytes([int(found[1], 8)]), point))
        # The worker cannot reach a mount that the init cannot reach.
        if path.startswith(folder + '/') and os.path.ismount(path):
            remount(path, native.MS_RDONLY)


def remount(path: str, flags: int) -> None:
    # A user namespace may not remove these flags. `statvfs` reports them with the same values.
    locked = os.statvfs(path).f_flag & (CLOSED | native.MS_NOEXEC)
    native.mount(None, path, None, native.MS_REMOUNT | native.MS_BIND | locked | flags)
