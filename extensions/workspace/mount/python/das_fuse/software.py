"""A software mount, which the workers of one user share (ADR 27). It has no worker and no parts. Each worker enters
its namespaces, and binds its folders into the worker's own FUSE mount."""

from __future__ import annotations

import errno
import fcntl
import os
import stat

from das_sandbox import native

from . import protocol as fuse
from .locks import Lock
from .losses import list_left
from .operations import Operations
from .outcomes import Failure, Fallback
from .overlay import Overlay

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .node import Node


def enter_software(software: JsonObject) -> list[JsonObject]:
    """Enters the namespaces of a software mount, and returns the `BindMount`s of its folders. Returns none if that
    is not permitted. The mount of the worker then serves these folders itself."""
    for kind, flag in (('user', native.CLONE_NEWUSER), ('mnt', native.CLONE_NEWNS)):
        try:
            with open('/proc/%d/ns/%s' % (software['pid'], kind), 'rb', buffering=0) as namespace:
                native.checked(native.libc.setns(namespace.fileno(), flag), 'setns')
        except OSError:
            return []
    root = os.path.join(software['store'], 'root')
    return [{'source': root + folder, 'target': folder, 'isWritable': True} for folder in software['folders']]


class SoftwareOverlay(Overlay):
    """Permits only the changes of caches, because all others belong to one part."""

    def lock(self, node: Node) -> None:
        if node.zone != 'cache':
            raise Fallback('shared', node.path)

    def _may_only_read(self, node: Node, access: int) -> bool:
        # No part would notice a mapping that stays open.
        return False

    def _check_zone(self, path: str, zone: str) -> None:
        if zone in ('work', 'state'):
            raise Fallback('unsupported', path, 'changes a file within a folder of software')
        super()._check_zone(path, zone)

    def _set_name(self, folder: Node, name: str, node: Node | None, zone: str) -> None:
        # A removed file can still be open, and the kernel does not report each handle.
        before = folder.children.get(name)
        if before is not None:
            before.handles += 1
        super()._set_name(folder, name, node, zone)


class SoftwareOperations(Operations):
    """After the first part, the kernel opens and closes files without a request. A program whose files are in the
    cache of the kernel then starts without the daemon."""

    # Without a request for the open, a truncation must have its own.
    features = fuse.FEATURES & ~fuse.ATOMIC_O_TRUNC
    _sees_handles = True
    # Programs lock the files of such a cache, and a lock ends with its handle.
    _has_other_caches = False

    def end_part(self, _request: JsonObject, /) -> JsonObject:
        """Returns the `SoftwareUse`."""
        if self._sees_handles and not self._has_other_caches:
            self._sees_handles = False
            for opcode in fuse.FOR_HANDLES:
                del self._handlers[opcode]
        log = self._overlay.log
        masked = [node for node in log.foreign if not node.mode & stat.S_IWUSR]
        return {
            'maskedSizes': list({node.content.size for node in masked}),
            'hasMaskedData': any(node.zone not in ('software', 'cache') for node in masked),
            'cached': {node.path: node.content.size * stat.S_ISREG(node.mode) for node in list_left(log)},
            'hasChanges': bool(log.changed or log.discarded_names),
        }

    def _pack_entry(self, folder: Node, name: str, node: Node) -> bytes:
        # A socket or a device appears as an empty file, and the kernel sends no request to read one.
        if node.entry.get('kind') == 'other':
            raise Fallback('read', node.path)
        if node.entry.get('bytes') == 0 and stat.S_ISREG(node.mode):
            self._note_read(node)
        if node.zone == 'cache' and '/__pycache__' not in node.path:
            self._has_other_caches = True
        return super()._pack_entry(folder, name, node)

    def _read(self, node: Node, body: bytes) -> bytes:
        self._note_read(node)
        return super()._read(node, body)

    def _note_read(self, node: Node) -> None:
        if node.entry.get('isForeign'):
            self._overlay.log.foreign.add(node)

    def _create(self, folder: Node, body: bytes) -> bytes:
        if not self._sees_handles:
            # The kernel then sends MKNOD.
            raise Failure(errno.ENOSYS)
        return super()._create(folder, body)

    def _setlk(self, node: Node, body: bytes, may_wait: bool) -> None:
        kind = Lock(*fuse.LOCK_IN.unpack_from(body)).kind
        if node.zone != 'cache':
            # A shared lock needs no record, because an exclusive one is refused.
            return self._overlay.lock(node) if kind == fcntl.F_WRLCK else None
        if not self._sees_handles and kind != fcntl.F_UNLCK:
            raise Fallback('unsupported', node.path, 'locks a cache within a folder of software')
        return super()._setlk(node, body, may_wait)

    def _identify_listing(self, folder: Node, _handle: int, /) -> int:
        return -folder.number
