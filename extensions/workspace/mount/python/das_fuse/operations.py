"""Translates the requests of the kernel into calls of the tree and the overlay."""

from __future__ import annotations

import errno
import fcntl
import itertools
import os
import stat

from . import protocol as fuse
from .attributes import Attributes
from .changes import list_writes
from .clock import clock
from .locks import Lock, Locks, list_kernel_locks
from .outcomes import Failure, Fallback
from .tree import NAME_BYTES_MAX

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from das_sandbox.json_types import JsonObject

    from .kept_names import KeptNames
    from .node import Node
    from .overlay import Overlay


class Operations:
    """`owner`: the user and the group of all files. `notify` sends a notice to the kernel. Each handler takes a node
    and a request, and returns the reply."""

    features = fuse.FEATURES

    def __init__(
        self, overlay: Overlay, owner: tuple[int, int], names: KeptNames, notify: Callable[[bytes], None]
    ) -> None:
        self._names, self._notify = names, notify
        self._overlay, self._tree, self._owner = overlay, overlay.tree, owner
        self.locks, self._attributes = Locks(), Attributes(overlay)
        self._handles = itertools.count()
        self._listings: dict[int, list[bytes]] = {}
        # The open folders that were not listed yet, by their handles. `flock` opens a folder in this way.
        self._unlisted: dict[int, Node] = {}
        self._handlers: dict[int, Callable[[Node, bytes], bytes | None]] = {
            1: self._lookup,
            3: self._getattr,
            4: self._setattr,
            5: lambda node, _: os.fsencode(node.target),
            6: self._symlink,
            8: self._mknod,
            9: self._mkdir,
            10: self._remove,
            11: self._remove,
            12: self._rename,
            13: self._link,
            14: self._open,
            15: self._read,
            16: self._write,
            17: self._statfs,
            18: self._release,
            21: self._attributes.set,
            22: self._attributes.get,
            23: self._attributes.list,
            24: self._attributes.remove,
            25: lambda node, body: self.locks.drop(node, owner=fuse.FLUSH_IN.unpack_from(body)[0]),
            26: self._init,
            27: self._opendir,
            28: self._readdir,
            29: self._releasedir,
            31: self._getlk,
            32: lambda node, body: self._setlk(node, body, False),
            33: lambda node, body: self._setlk(node, body, True),
            35: self._create,
            39: self._ioctl,
            43: self._fallocate,
            45: self._rename2,
            51: self._tmpfile,
        }

    def handle(self, opcode: int, number: int, user: int, body: bytes) -> bytes:
        if opcode == fuse.GETXATTR and user != self._owner[0]:
            # The kernel asks for an ACL when the init walks to a mount point.
            raise Failure(errno.ENODATA)
        if self._unlisted and opcode in fuse.CHANGING:
            self._check_folder_locks()
        if opcode in self._handlers:
            return self._handlers[opcode](self._tree.get(number) if number else self._tree.root, body) or b''
        if opcode in fuse.OPTIONAL:
            raise Failure(errno.ENOSYS)
        raise Fallback('unsupported', detail='uses the operation %d of FUSE' % opcode)

    def end_part(self, request: JsonObject, /) -> JsonObject:
        """Returns the `PartWrites`."""
        return list_writes(self._overlay.log, request.get('software', {}))

    def _init(self, _: Node, body: bytes) -> bytes:
        self._names.accept_kernel(body)
        return fuse.pack_init(body, self.features)

    def _pack_entry(self, folder: Node, name: str, node: Node) -> bytes:
        # The kernel does not notice that the removal of a twin changes the count of links.
        is_kept = node.is_lasting or node.is_pinned or (not node.has_twins and self._names.keep(folder, name))
        return fuse.pack_entry(node, self._owner, is_kept)

    def _lookup(self, folder: Node, body: bytes) -> bytes:
        [name] = fuse.read_names(body)
        node = self._tree.find(folder, name)
        if node is not None:
            return self._pack_entry(folder, name, node)
        misses = self._overlay.log.misses
        misses[folder, name] += 1
        # The log must see the second lookup, which distinguishes a test for a file from its creation.
        if self._tree.is_always_missing(folder, name) or (misses[folder, name] > 1 and self._names.keep(folder, name)):
            return fuse.MISSING_ENTRY
        raise Failure(errno.ENOENT)

    def _getattr(self, node: Node, _: bytes) -> bytes:
        return fuse.ATTR_OUT.pack(fuse.FOREVER_S) + fuse.pack_attributes(self._tree.refresh(node), self._owner)

    def _setattr(self, node: Node, body: bytes) -> bytes:
        valid, size, access_s, seconds, access_ns, ns, mode = fuse.SETATTR_IN.unpack_from(body)
        self._tree.refresh(node)
        # The kernel passes on only the IDs of the submitter.
        if valid & fuse.SET_OWNERS and (node.entry.get('isForeign') or node.entry.get('hasForeignGroup')):
            raise Fallback('unsupported', node.path, 'changes the owner or the group of a file')
        if valid & fuse.SET_SIZE:
            self._overlay.truncate(node, size)
        if valid & fuse.SET_MODE:
            self._overlay.set_mode(node, mode)
        now = clock.read_ns()
        if valid & fuse.SET_ATIME:
            self._overlay.set_time(
                node, 'access', now if valid & fuse.ATIME_NOW else access_s * fuse.NS_PER_S + access_ns
            )
        if valid & fuse.SET_MTIME and not valid & fuse.SET_SIZE:
            self._overlay.set_time(node, 'time', now if valid & fuse.MTIME_NOW else seconds * fuse.NS_PER_S + ns)
        return self._getattr(node, body)

    def _symlink(self, folder: Node, body: bytes) -> bytes:
        name, target = fuse.read_names(body)
        node = self._overlay.create(folder, name, stat.S_IFLNK | 0o777, 0)
        node.target = target
        return self._pack_entry(folder, name, node)

    def _mknod(self, folder: Node, body: bytes) -> bytes:
        (mode, umask), [name] = fuse.MKNOD_IN.unpack_from(body), fuse.read_names(body, fuse.MKNOD_IN.size)
        return self._pack_entry(folder, name, self._overlay.create(folder, name, mode, umask))

    def _mkdir(self, folder: Node, body: bytes) -> bytes:
        (mode, umask), [name] = fuse.MKDIR_IN.unpack_from(body), fuse.read_names(body, fuse.MKDIR_IN.size)
        return self._pack_entry(folder, name, self._overlay.create(folder, name, stat.S_IFDIR | mode, umask))

    def _create(self, folder: Node, body: bytes) -> bytes:
        (flags, mode, umask), [name] = fuse.CREATE_IN.unpack_from(body), fuse.read_names(body, fuse.CREATE_IN.size)
        node = self._overlay.create(folder, name, mode, umask, flags)
        return self._pack_entry(folder, name, node) + self._open_handle(node, flags & ~os.O_TRUNC)

    def _tmpfile(self, folder: Node, body: bytes) -> bytes:
        flags, mode, umask = fuse.CREATE_IN.unpack_from(body)
        node = self._overlay.create_unnamed(folder, mode, umask)
        return fuse.pack_entry(node, self._owner, False) + self._open_handle(node, flags)

    def _link(self, folder: Node, body: bytes) -> bytes:
        [number], [name] = fuse.NUMBER_IN.unpack_from(body), fuse.read_names(body, fuse.NUMBER_IN.size)
        node = self._tree.get(number)
        self._overlay.link(node, folder, name)
        return self._pack_entry(folder, name, node)

    def _remove(self, folder: Node, body: bytes) -> None:
        self._overlay.remove(folder, *fuse.read_names(body))

    def _rename(self, folder: Node, body: bytes, names_at: int = fuse.NUMBER_IN.size, flags: int = 0) -> None:
        [number], (name, new_name) = fuse.NUMBER_IN.unpack_from(body), fuse.read_names(body, names_at)
        new_folder = self._tree.get(number)
        self._overlay.rename(folder, name, new_folder, new_name, not flags & fuse.RENAME_NOREPLACE)
        # The new name inherits the timeout of the old one.
        self._names.keep(new_folder, new_name)

    def _rename2(self, folder: Node, body: bytes) -> None:
        # The kernel has already checked RENAME_NOREPLACE.
        flags = fuse.RENAME2_IN.unpack_from(body)[1]
        if flags & ~fuse.RENAME_NOREPLACE:
            raise Fallback('unsupported', folder.path, 'exchanges two files')
        self._rename(folder, body, fuse.RENAME2_IN.size, flags)

    def _open(self, node: Node, body: bytes) -> bytes:
        return self._open_handle(node, *fuse.OPEN_IN.unpack_from(body))

    def _open_handle(self, node: Node, flags: int) -> bytes:
        """The lowest bit of a handle says whether it can write. A flush only releases locks, and costs a request."""
        accessed_ns = node.accessed_ns
        handle = 2 * next(self._handles) + self._overlay.open(node, flags)
        if node.accessed_ns != accessed_ns:
            self._notify(fuse.pack_expiry(node))
        return fuse.OPEN_OUT.pack(handle, fuse.KEEP_CACHE | (fuse.NO_FLUSH if node.zone == 'software' else 0))

    def _release(self, node: Node, body: bytes) -> None:
        [handle] = fuse.NUMBER_IN.unpack_from(body)
        self.locks.drop(node, handle=handle)
        self._overlay.close(node, bool(handle & 1))

    def _getlk(self, node: Node, body: bytes) -> bytes:
        other = self.locks.find_conflict(node, Lock(*fuse.LOCK_IN.unpack_from(body)))
        return fuse.LOCK_OUT.pack(
            *(other.start, other.end, other.kind, other.pid) if other else (0, 0, fcntl.F_UNLCK, 0)
        )

    def _setlk(self, node: Node, body: bytes, may_wait: bool) -> None:
        lock = Lock(*fuse.LOCK_IN.unpack_from(body))
        if lock.kind == fcntl.F_WRLCK:
            self._overlay.lock(node)
        self.locks.set(node, lock, may_wait)

    def _read(self, node: Node, body: bytes) -> bytes:
        _, offset, size, _ = fuse.TRANSFER_IN.unpack_from(body)
        return self._overlay.read(node, offset, size)

    def _write(self, node: Node, body: bytes) -> bytes:
        _, offset, size, flags = fuse.TRANSFER_IN.unpack_from(body)
        self._overlay.write(node, offset, body[fuse.TRANSFER_IN.size :], bool(flags & os.O_APPEND))
        return fuse.WRITE_OUT.pack(size)

    def _fallocate(self, node: Node, body: bytes) -> None:
        start, size, mode = fuse.FALLOCATE_IN.unpack_from(body)
        end = min(start + size, node.content.size) if mode & fuse.KEEP_SIZE else start + size
        if start < end:
            if mode & ~fuse.KEEP_SIZE:
                raise Fallback('unsupported', node.path, 'erases a range of a file')
            self._overlay.allocate(node, start, end)

    def _opendir(self, folder: Node, _: bytes) -> bytes:
        handle = next(self._handles)
        self._unlisted[handle] = folder
        return fuse.OPEN_OUT.pack(handle, 0)

    def _check_folder_locks(self) -> None:
        locked = list_kernel_locks()
        for folder in self._unlisted.values():
            if folder.number in locked:
                self._overlay.lock(folder)
        self._unlisted = {}

    def _readdir(self, folder: Node, body: bytes) -> bytes:
        handle, offset, size, _ = fuse.TRANSFER_IN.unpack_from(body)
        self._unlisted.pop(handle, None)
        handle = self._identify_listing(folder, handle)
        # A program can remove names while it lists them, so the offsets refer to the first state.
        if offset == 0 or handle not in self._listings:
            self._listings[handle] = self._pack_names(folder)
        names, reply = self._listings[handle], bytearray()
        while offset < len(names) and len(reply) + len(names[offset]) <= size:
            reply += names[offset]
            offset += 1
        return bytes(reply)

    def _identify_listing(self, _folder: Node, handle: int, /) -> int:
        return handle

    def _pack_names(self, folder: Node) -> list[bytes]:
        types = {'.': stat.S_IFDIR, '..': stat.S_IFDIR, **self._tree.list(folder)}
        numbers = {name: child.inode for name, child in folder.children.items() if child is not None}
        return [
            fuse.pack_name(name, numbers.get(name, fuse.UNKNOWN_NUMBER), file_type, position)
            for position, (name, file_type) in enumerate(types.items(), 1)
        ]

    def _releasedir(self, _: Node, body: bytes) -> None:
        for handles in (self._listings, self._unlisted):
            handles.pop(fuse.NUMBER_IN.unpack_from(body)[0], None)

    def _statfs(self, *_: object) -> bytes:
        disk = os.statvfs(self._tree.disk.folder)
        counts = (disk.f_blocks, disk.f_bfree, disk.f_bavail, disk.f_files, disk.f_ffree)
        return fuse.STATFS_OUT.pack(*counts, disk.f_bsize, NAME_BYTES_MAX, disk.f_frsize)

    def _ioctl(self, node: Node, body: bytes) -> None:
        if fuse.IOCTL_IN.unpack_from(body)[0] in fuse.DEVICE_CONTROLS:
            raise Failure(errno.ENOTTY)
        raise Fallback('unsupported', node.path, 'uses a special function of the file system')
