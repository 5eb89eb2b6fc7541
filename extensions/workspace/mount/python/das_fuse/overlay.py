"""The operations of programs on files. The kernel has already checked the modes, which show the rights of the
submitter. So an operation that a zone does not permit here would have succeeded there, and is a fallback."""

from __future__ import annotations

import errno
import os
import stat

from .acl import read_heritage, to_mode
from .clock import clock
from .log import Log
from .node import NO_HERITAGE, is_discarded_zone, is_writable_zone
from .outcomes import Failure, Fallback

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from .node import Node
    from .tree import Tree


class Overlay:
    """`handles_max`: the number of open files beyond which a limit of the node could fail a program."""

    def __init__(self, tree: Tree, handles_max: int | None) -> None:
        self._handles, self._handles_max = 0, handles_max
        self.tree = tree
        self.log = Log(tree)
        self.has_ended = False

    def begin_part(self) -> list[Node]:
        """Forgets the changes of the work. Returns the folders whose attributes have expired."""
        log, tree = self.log, self.tree
        changed = [os.path.split(node.path) for node in log.changed if node.zone == 'work' and node.names > 0]
        for folder, name in (*log.names, *((tree.resolve(parent), name) for parent, name in changed)):
            node = folder and folder.children.get(name)
            if node is not None and node.is_folder:
                # A process can be in this folder. The next lookup finds whether the submitter has it yet.
                node.is_new, node.content.origin = False, node.path
            elif folder is not None:
                tree.forget(folder, name)
        for folder, name in log.state_names:
            # The submitter can use the name of a temporary file later.
            if folder.children.get(name) is None:
                tree.forget(folder, name)
        for node in log.moved:
            if node.zone == 'work':
                node.content.origin = node.path
        for node in log.changed:
            node.changes.clear()
        self.log, self.has_ended = Log(tree), False
        return tree.begin_part()

    def open(self, node: Node, flags: int) -> bool:
        """Returns whether the handle can write."""
        if self._handles == self._handles_max:
            raise Fallback('unsupported', detail='opens too many files for RLIMIT_NOFILE of that machine')
        access = flags & os.O_ACCMODE
        is_writer = access != os.O_RDONLY
        if is_writer and not self._may_only_read(node, access):
            self._check_zone(node.path, node.zone)
        # The kernel sends no request to read an empty file.
        if node.entry.get('kind') == 'other' or (node.is_private and node.content.size == 0):
            raise Fallback('read', node.path)
        if flags & os.O_TRUNC:
            self.truncate(node, 0)
            if node.entry:
                self.log.replaced[node.path] = node
        if is_writer:
            self.log.changed[node] = None
        elif node.entry.get('isForeign'):
            self.log.foreign.add(node)
        # The kernel can answer the reads from its cache, so the open counts.
        if access != os.O_WRONLY and node.zone == 'work':
            self.log.read.add(node)
            if not flags & os.O_NOATIME and not is_writer:
                node.note_access()
        # A library stays open without a descriptor.
        self._handles += node.zone != 'software'
        node.handles += 1
        node.writers += is_writer
        return is_writer

    def _may_only_read(self, node: Node, access: int) -> bool:
        """Returns whether a fallback waits for the first change. SQLite opens a database for writing even for a query."""
        return access == os.O_RDWR and node.zone in ('readable', 'private') and not self.has_ended

    def close(self, node: Node, is_writer: bool) -> None:
        self._handles -= node.zone != 'software'
        node.handles -= 1
        node.writers -= is_writer
        node.discard_if_unused()

    def read(self, node: Node, offset: int, size: int) -> bytes:
        if node.is_private:
            raise Fallback('read', node.path)
        return node.content.read(offset, size)

    def write(self, node: Node, offset: int, data: bytes, is_append: bool) -> None:
        kind = 'append' if is_append and offset == node.content.size else 'rewrite'
        # Most programs write a few kB at a time, and only the first piece of a part has news for the log.
        if kind not in node.changes or self.has_ended:
            self.change(node, kind)
        node.content.write(offset, data)
        node.touch()

    def truncate(self, node: Node, size: int) -> None:
        self.change(node, 'rewrite')
        node.content.truncate(size)
        node.touch()

    def allocate(self, node: Node, start: int, end: int) -> None:
        self.change(node, 'rewrite')
        node.content.allocate(start, end)
        node.touch()

    def set_mode(self, node: Node, mode: int) -> None:
        # Another part can have changed the mode of the work.
        if stat.S_IMODE(mode) != stat.S_IMODE(node.mode) or node.zone == 'work':
            self.change(node, 'mode')
            node.mode = stat.S_IFMT(node.mode) | stat.S_IMODE(mode)

    def set_time(self, node: Node, kind: str, time_ns: int) -> None:
        self.change(node, kind)
        setattr(node, 'accessed_ns' if kind == 'access' else 'modified_ns', time_ns)

    def change(self, node: Node, kind: str) -> None:
        """Checks and records a change within a node."""
        if not is_writable_zone(node.zone) and node.entry.get('isForeign') and not node.mode & stat.S_IWUSR:
            # The submitter is neither the owner nor root.
            raise Failure(errno.EPERM)
        if node.names > 0 or not is_writable_zone(node.zone):
            self._check_zone(node.path, node.zone)
        if node.zone == 'work' and node.has_twins:
            raise Fallback('unsupported', node.path, 'changes a file that has several hard links')
        # Programs write a header into a file that they find empty.
        may_merge = kind == 'append' and node.entry.get('bytes') != 0
        if node.zone == 'work' and not may_merge and not (node.is_new and node.is_folder):
            self.log.expect(node)
        self.log.changed[node] = None
        self.tree.renew(node)
        node.changes.add(kind)
        node.changed_ns = clock.read_ns()

    def lock(self, node: Node) -> None:
        """Is called for an exclusive lock, which other machines cannot see. The executor knows what the items name."""
        if node.zone == 'work':
            self.tree.source.announce_change()
            self.log.expect(node)
            self.log.locked.update([node] if node.entry else [])
        elif not is_discarded_zone(node.zone):
            raise Fallback('shared', node.path)

    def create(self, folder: Node, name: str, mode: int, umask: int, flags: int = os.O_EXCL) -> Node:
        path, zone = self._claim_free(folder, name)
        node = self._create_node(folder, path, zone, mode, umask)
        if zone == 'work':
            node.content.origin = self.log.expect_free(folder, name)
            # A further lookup was a test whether the file exists, for example to write a header.
            way = flags & (os.O_APPEND | os.O_EXCL | os.O_TRUNC) if self.log.misses[folder, name] <= 1 else os.O_EXCL
            if node.origin and (node.is_folder or way == os.O_APPEND):
                self.log.mergeable[node] = node.origin
            if node.origin and way == os.O_TRUNC:
                self.log.replaced[path] = node
            if node.is_folder and mode & 0o1700 != 0o700:
                self.change(node, 'mode')
        self._set_name(folder, name, node, zone)
        return node

    def create_unnamed(self, folder: Node, mode: int, umask: int) -> Node:
        """A file without a name changes no folder, so each zone permits it."""
        zone = folder.zone if is_writable_zone(folder.zone) else 'cache'
        node = self._create_node(folder, folder.path, zone, mode, umask)
        node.names, node.content.origin = 0, ''
        return node

    def _create_node(self, folder: Node, path: str, zone: str, mode: int, umask: int) -> Node:
        acl, group = heritage = read_heritage(self.tree.source, folder) if zone == 'work' else NO_HERITAGE
        if not stat.S_ISLNK(mode):
            mode &= ~0o777 | (to_mode(acl) if acl else ~umask)
        node = self.tree.create(path, zone, mode | (stat.S_ISGID if stat.S_ISDIR(mode) and group is not None else 0))
        node.heritage, node.device = heritage, folder.device
        return node

    def link(self, node: Node, folder: Node, name: str) -> None:
        path, zone = self._claim_free(folder, name)
        if node.zone != zone or (zone == 'work' and not (node.is_new and stat.S_ISREG(node.mode))):
            raise Fallback('unsupported', node.path, 'creates a hard link to an existing file')
        self._check_move(node, folder, zone)
        if zone == 'work':
            self.log.expect(node)
            self.log.expect_free(folder, name)
        node.names, node.path = node.names + 1, path
        self._set_name(folder, name, node, zone)

    def remove(self, folder: Node, name: str) -> None:
        node = self._require(folder, name)
        self._check_removal(node)
        if node.zone == 'work':
            self.log.remove(node)
        elif node.entry and '/__pycache__' in node.path:
            # Python only replaces these files, so the removal is the purpose of the item.
            raise Fallback('unsupported', node.path, 'removes bytecode')
        self._note_unlink(node)
        self._set_name(folder, name, None, node.zone)

    def rename(self, folder: Node, name: str, new_folder: Node, new_name: str, may_replace: bool) -> None:
        node, replaced = self._require(folder, name), self.tree.find(new_folder, new_name)
        zone = replaced.zone if replaced else self._claim_free(new_folder, new_name)[1]
        path, old_zone = os.path.join(new_folder.path, new_name), node.zone
        self._check_zone(node.path, old_zone)
        self._check_move(node, new_folder, zone)
        # On an overlay file system, only folders show the device.
        if zone == 'work' and folder.device != new_folder.device:
            raise Failure(errno.EXDEV)
        if replaced is not None:
            if replaced.inode == node.inode:
                raise Fallback('unsupported', path, 'renames a file to another of its hard links')
            self._check_removal(replaced)
            self._note_unlink(replaced)
        if zone == 'work':
            self.log.rename(node, new_folder, path, replaced)
            is_untested = self.log.expect_free(new_folder, new_name) and self.log.misses[new_folder, new_name] <= 1
            if may_replace and (replaced.entry if replaced else is_untested):
                self.log.replaced.setdefault(path, replaced or node)
        for inner_path, inner in ((path, node), *list_descendants(node, path)):
            inner.path = inner_path
            self.log.moved.append(inner)
            self.log.mergeable.pop(inner, None)
            if inner.is_new:
                inner.content.origin = ''
        node.zone, node.names, node.changed_ns = zone, node.names + 1, clock.read_ns()
        self.tree.renew(node)
        self._set_name(new_folder, new_name, node, zone)
        self._set_name(folder, name, None, old_zone)

    def _require(self, folder: Node, name: str) -> Node:
        node = self.tree.find(folder, name)
        if node is None:
            raise Failure(errno.ENOENT)
        return node

    def _claim_free(self, folder: Node, name: str) -> tuple[str, str]:
        """Returns the path and the zone of a name that an item may add."""
        if self.tree.find(folder, name) is not None:
            raise Failure(errno.EEXIST)
        path = os.path.join(folder.path, name)
        zone = self.tree.source.stat(path)['zone']
        # The submitter will never have a new folder of state.
        zone = folder.zone if zone == 'work' and folder.is_new else zone
        self._check_zone(path, zone)
        return path, zone

    def _check_zone(self, path: str, zone: str) -> None:
        if not is_writable_zone(zone):
            raise Fallback('write', path)
        if self.has_ended and zone != 'cache':
            raise Fallback('unsupported', path, 'changes a file after its part has ended')
        if zone != 'cache':
            self.tree.source.announce_change()

    def _check_removal(self, node: Node) -> None:
        self._check_zone(node.path, node.zone)
        if node.is_folder and self.tree.list(node):
            raise Failure(errno.ENOTEMPTY)

    def _check_move(self, node: Node, folder: Node, zone: str) -> None:
        if node.zone == 'work' and zone != 'work':
            raise Fallback('unsupported', node.path, 'moves a file of the work to a place whose changes do not return')
        if node.zone != 'work' and zone == 'work' and (node.is_folder or not node.is_new or node.names > 1):
            raise Fallback('unsupported', node.path, 'moves settings or a cache into the work')
        # The file service creates an entry in its last folder.
        if zone == 'work' and node.is_new and node.heritage != read_heritage(self.tree.source, folder):
            raise Fallback('unsupported', node.path, 'moves a new file between folders with different default rights')

    def _note_unlink(self, node: Node) -> None:
        if node.has_twins:
            self.tree.unlinked[node.entry['version']] += 1

    def _set_name(self, folder: Node, name: str, node: Node | None, zone: str) -> None:
        before = folder.children.get(name)
        if zone == 'work':
            self.log.names[folder, name] = None
        else:
            self.log.discarded_names.setdefault((folder, name), before)
        if zone == 'state':
            self.log.state_names.add((folder, name))
        folder.other_links += bool(node and node.is_folder) - bool(before and before.is_folder)
        self.tree.forget(folder, name)
        # Only a name of the submitter needs a mark that it was removed.
        if node is not None or not folder.is_new:
            folder.children[name] = node
        folder.touch()


def list_descendants(folder: Node, path: str) -> Iterator[tuple[str, Node]]:
    """Returns the known nodes below a folder, with the paths that they have if the folder is at `path`."""
    remaining = [(path, folder)]
    while remaining:
        parent, node = remaining.pop()
        children = [(os.path.join(parent, name), child) for name, child in node.children.items() if child is not None]
        yield from children
        remaining += children
