"""The operations of programs on files. The kernel has already checked the modes, which show the rights of the
submitter. So an operation that a zone does not permit here would have succeeded there, and is a refusal."""

from __future__ import annotations

import errno
import os
import stat
from functools import partial

from .outcomes import Failure, Refusal
from .source import ask_together

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from das_sandbox.json_types import JsonObject

    from .node import Node
    from .tree import Tree


class Overlay:
    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        # The `PathFacts` that each changed path had before this part.
        self.before: dict[str, JsonObject] = {}
        # The old files that this part has opened for reading.
        self.opened: set[str] = set()
        self.has_ended = False

    def begin_part(self) -> list[Node]:
        """Forgets the changes, except in cache folders. Returns the folders whose attributes have expired."""
        for path in self.before:
            parent, name = os.path.split(path)
            folder, node = self.tree.resolve(parent), self.tree.resolve(path)
            if node is not None and node.is_folder:
                # A process can be in this folder, and the submitter now has it too.
                node.is_new = node.is_changed = False
            elif folder is not None:
                self.tree.forget(folder, name)
        self.before, self.opened, self.has_ended = {}, set(), False
        return self.tree.begin_part()

    def open(self, node: Node, flags: int) -> bool:
        """Returns whether the handle can write."""
        access = flags & os.O_ACCMODE
        is_writer = access != os.O_RDONLY
        if is_writer and not node.is_writable:
            raise Refusal('write', node.path)
        # The kernel sends no request to read an empty file.
        if node.entry.get('kind') == 'other' or (node.is_private and node.content.size == 0):
            raise Refusal('read', node.path)
        if flags & os.O_TRUNC:
            self.truncate(node, 0)
        if is_writer:
            self._check_time(node.path, node.zone)
            self._note(node)
        # The kernel can answer the reads from its cache, so the open counts.
        if access != os.O_WRONLY and node.entry and (node.content.kept > 0 or not node.is_changed):
            self.opened.add(node.content.origin)
        node.handles += 1
        node.writers += is_writer
        return is_writer

    def close(self, node: Node, is_writer: bool) -> None:
        node.handles -= 1
        node.writers -= is_writer
        node.discard_if_unused()

    def read(self, node: Node, offset: int, size: int) -> bytes:
        if node.is_private:
            raise Refusal('read', node.path)
        return node.content.read(offset, size)

    def write(self, node: Node, offset: int, data: bytes) -> None:
        self._check_change(node)
        node.content.write(offset, data)
        node.touch()
        self._note_change(node)

    def truncate(self, node: Node, size: int) -> None:
        self._check_change(node)
        node.content.truncate(size)
        node.touch()
        self._note_change(node)

    def set_mode(self, node: Node, mode: int) -> None:
        if stat.S_IMODE(mode) != stat.S_IMODE(node.mode):
            self._check_change(node)
            node.mode = stat.S_IFMT(node.mode) | stat.S_IMODE(mode)
            self._note_change(node)

    def set_time(self, node: Node, modified_ns: int | None) -> None:
        """None is the current time."""
        self._check_change(node)
        node.touch()
        if modified_ns is not None:
            node.modified_ns = modified_ns
        self._note_change(node)

    def create(self, folder: Node, name: str, mode: int) -> Node:
        path, facts = self._claim_free(folder, name)
        node = self.tree.create(path, facts['zone'], mode)
        self._set_name(folder, name, node, facts)
        return node

    def link(self, node: Node, folder: Node, name: str) -> None:
        _, facts = self._claim_free(folder, name)
        if not node.is_writable:
            raise Refusal('unsupported', node.path, 'creates a hard link')
        self._check_move(node, facts)
        self._note(node)
        node.names += 1
        # The stricter zone applies to a write through either name.
        node.zone = 'work' if facts['zone'] == 'work' else node.zone
        self._set_name(folder, name, node, facts)

    def remove(self, folder: Node, name: str) -> None:
        node = self._require(folder, name)
        facts = self._claim(folder, name)
        self._check_empty(node)
        self._set_name(folder, name, None, facts)

    def rename(self, folder: Node, name: str, new_folder: Node, new_name: str) -> None:
        node, replaced = self._require(folder, name), self.tree.find(new_folder, new_name)
        facts, new_facts = self._claim(folder, name), self._claim(new_folder, new_name)
        if replaced is not None:
            self._check_empty(replaced)
        self._check_move(node, new_facts)
        path = os.path.join(new_folder.path, new_name)
        inner = dict(list_descendants(node, path))
        claim = partial(self._claim_path, is_temporary=new_facts['zone'] == 'temporary')
        ask_together([partial(claim, inner_path) for inner_path in inner])
        for inner_path, inner_node in inner.items():
            self._move(inner_node, inner_path, claim(inner_path))
        self._move(node, path, new_facts)
        node.names += 1
        self._set_name(new_folder, new_name, node, new_facts)
        self._set_name(folder, name, None, facts)

    def _require(self, folder: Node, name: str) -> Node:
        node = self.tree.find(folder, name)
        if node is None:
            raise Failure(errno.ENOENT)
        return node

    def _claim_free(self, folder: Node, name: str) -> tuple[str, JsonObject]:
        if self.tree.find(folder, name) is not None:
            raise Failure(errno.EEXIST)
        return os.path.join(folder.path, name), self._claim(folder, name)

    def _claim(self, folder: Node, name: str) -> JsonObject:
        return self._claim_path(os.path.join(folder.path, name), folder.is_new and folder.zone == 'temporary')

    def _claim_path(self, path: str, is_temporary: bool) -> JsonObject:
        """Returns the facts of a path whose name an item may add or remove. A new temporary folder needs no question."""
        facts = {'zone': 'temporary'} if is_temporary else self.before.get(path) or self.tree.source.stat(path)
        if facts['zone'] not in ('work', 'state', 'cache') and (facts['zone'] != 'temporary' or 'entry' in facts):
            raise Refusal('write', path)
        self._check_time(path, facts['zone'])
        return facts

    def _check_time(self, path: str, zone: str) -> None:
        if self.has_ended and zone == 'work':
            raise Refusal('unsupported', path, 'changes a file after its part has ended')

    def _check_empty(self, node: Node) -> None:
        if node.is_folder and self.tree.list(node):
            raise Failure(errno.ENOTEMPTY)

    def _check_change(self, node: Node) -> None:
        if not node.is_writable:
            # Without the right to write, the submitter is most likely not the owner.
            raise Refusal('write', node.path) if node.mode & stat.S_IWUSR else Failure(errno.EPERM)
        if node.zone == 'work' and not node.is_folder and node.entry.get('links', 1) > 1:
            raise Refusal('unsupported', node.path, 'changes a file that has several hard links')
        if node.names > 0:
            self._check_time(node.path, node.zone)

    def _check_move(self, node: Node, new_facts: JsonObject) -> None:
        if node.is_lasting and (node.is_folder or new_facts['zone'] != node.zone):
            # The kernel would keep the new name beyond the part. Programs copy the file after this error.
            raise Failure(errno.EXDEV)
        if node.is_folder and not node.is_new:
            raise Refusal('unsupported', node.path, 'renames a folder')
        self._check_change(node)

    def _remember(self, path: str, facts: JsonObject) -> None:
        if facts['zone'] not in ('state', 'cache'):
            self.before.setdefault(path, facts)

    def _note(self, node: Node) -> None:
        """Makes the end of the part examine a node. The path of a new node was noted when it got its name."""
        if node.entry and node.names > 0:
            self._remember(node.path, {'zone': node.zone, 'entry': node.entry})
            self.tree.renew(node)

    def _note_change(self, node: Node) -> None:
        node.is_changed = True
        self._note(node)

    def _move(self, node: Node, path: str, facts: JsonObject) -> None:
        node.path, node.zone = path, facts['zone']
        # An old file in a temporary folder is no private file of the submitter.
        node.is_new = node.is_new or node.zone == 'temporary'
        self._remember(path, facts)
        self.tree.renew(node)

    def _set_name(self, folder: Node, name: str, node: Node | None, facts: JsonObject) -> None:
        self._remember(os.path.join(folder.path, name), facts)
        self.tree.forget(folder, name)
        # Only a name of the submitter needs a mark that it was removed.
        if node is not None or ('entry' in facts and not folder.is_new):
            folder.children[name] = node
        folder.touch()


def list_descendants(folder: Node, path: str) -> Iterator[tuple[str, Node]]:
    """Returns the nodes below a new folder, with the paths that they have if the folder is at `path`."""
    remaining = [(path, folder)]
    while remaining:
        parent, node = remaining.pop()
        children = [(os.path.join(parent, name), child) for name, child in node.children.items() if child is not None]
        yield from children
        remaining += children
