"""The names of the mount: the submitter's names, made-up names, and names that items have changed."""

from __future__ import annotations

import errno
import itertools
import os
import stat
from collections import Counter

from .content import Content
from .node import TYPES, Node, is_lasting_zone
from .outcomes import Failure, Fallback

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .content import Disk
    from .source import Source

NAME_BYTES_MAX = 255


def list_ancestors(path: str) -> list[str]:
    names = path.split('/')
    return ['/'.join(names[:count]) for count in range(2, len(names))]


class Tree:
    """`made_up`: the text of each file that the mount adds, or None for an empty folder. `folder`: the job's folder."""

    def __init__(self, source: Source, disk: Disk, made_up: dict[str, str | None], folder: str) -> None:
        self.source, self.disk = source, disk
        self.part = 0
        self._made_up = made_up
        self._above_made_up = {ancestor for path in made_up for ancestor in list_ancestors(path)}
        # The kernel detaches a mount if a name on the way to it is replaced.
        self._pinned = {*self._above_made_up, *list_ancestors(folder), folder}
        self._numbers = itertools.count(1)
        self._nodes: dict[int, Node] = {}
        self._expiring: set[Node] = set()
        # The number of names that this part has removed of each file with several hard links, by its version.
        self.unlinked: Counter[str] = Counter()
        self.root = self._add('/', 'private', stat.S_IFDIR | 0o555, {})

    def get(self, number: int) -> Node:
        if number not in self._nodes:
            # The kernel then looks up the path again.
            raise Failure(errno.ESTALE)
        return self._nodes[number]

    def create(self, path: str, zone: str, mode: int) -> Node:
        node = self._add(path, zone, mode, {})
        node.is_new = True
        self.renew(node)
        return node

    def renew(self, node: Node) -> None:
        """Notes that a node is valid in this part."""
        node.part = self.part
        if not node.is_lasting:
            self._expiring.add(node)

    def find(self, folder: Node, name: str) -> Node | None:
        known = folder.children.get(name)
        if name in folder.children and (known is None or known.is_pinned or self._is_kept(known)):
            return known and self.refresh(known)
        if len(os.fsencode(name)) > NAME_BYTES_MAX:
            raise Failure(errno.ENAMETOOLONG)
        node = self._load(folder, name, known)
        if known is not None and known is not node:
            self.forget(folder, name)
        if node is not None:
            folder.children[name] = node
            self.renew(node)
        return node and self.refresh(node)

    def is_always_missing(self, folder: Node, name: str) -> bool:
        """Returns whether the kernel may remember that `find` has found nothing."""
        if folder.is_new or name in folder.children:
            return False
        return is_lasting_zone(self.source.stat(os.path.join(folder.origin, name))['zone'])

    def refresh(self, node: Node) -> Node:
        """Updates the count of links, and a folder of an earlier part. A process in it never looks up its name."""
        if node.has_twins:
            node.other_links = node.entry['links'] - 1 - self.unlinked[node.entry['version']]
        if node.is_folder and node.names > 0 and not self._is_current(node):
            origin = node.origin or node.path
            facts = self.source.stat(origin)
            if find_kind(facts) == 'folder':
                node.adopt(facts, origin)
                node.is_new = False
            self.renew(node)
        return node

    def list(self, folder: Node) -> dict[str, int]:
        """Returns the names in a folder with their file types. The type is 0 if only a lookup can find it."""
        if self.refresh(folder).is_private:
            raise Fallback('read', folder.path)
        listing = {} if folder.is_new else self.source.list(folder.origin)
        types = {
            name: 0 if find_kind(facts) == 'other' else TYPES.get(find_kind(facts), 0)
            for name, facts in listing.items()
        }
        for parent, name in map(os.path.split, (*self._made_up, *self._above_made_up)):
            if parent == folder.path:
                types[name] = 0
        for name, child in folder.children.items():
            if child is None:
                types.pop(name, None)
            elif self._is_kept(child) and child.entry.get('kind') != 'other':
                types[name] = stat.S_IFMT(child.mode)
        return types

    def resolve(self, path: str) -> Node | None:
        """Returns the known node at a path, without a question to the executor."""
        node = self.root
        for name in filter(None, path.split('/')):
            node = node and node.children.get(name)
        return node

    def forget(self, folder: Node, name: str) -> None:
        """Lets the next lookup of a name ask the executor."""
        node = folder.children.pop(name, None)
        if node is not None:
            node.names -= 1
            node.discard_if_unused()

    def begin_part(self) -> list[Node]:
        """Invalidates all facts that hold for one part. Returns the folders whose attributes have expired."""
        nodes, self._expiring = self._expiring, set()
        for node in nodes:
            if node.names == 0 and node.handles == 0:
                self._nodes.pop(node.number, None)
            elif node.is_folder or is_lasting_zone(node.zone):
                continue
            elif node.part == self.part or node.handles > 0:
                # The kernel keeps the pages of a file that each part reads.
                self._expiring.add(node)
            else:
                self._drop(node)
        self.part += 1
        self.source.forget()
        self.unlinked.clear()
        return [node for node in nodes if node.is_folder]

    def _drop(self, node: Node) -> None:
        parent, name = os.path.split(node.path)
        folder = self.resolve(parent)
        if folder is not None and folder.children.get(name) is node:
            self.forget(folder, name)
        self._nodes.pop(node.number, None)

    def _is_kept(self, node: Node) -> bool:
        return self._is_current(node) or node.is_cache_parent

    def _is_current(self, node: Node) -> bool:
        return node.is_lasting or node.part == self.part or is_lasting_zone(node.zone)

    def _add(self, path: str, zone: str, mode: int, entry: JsonObject) -> Node:
        node = Node(next(self._numbers), path, zone, mode, Content(self.source, self.disk, path, entry))
        self._nodes[node.number] = node
        return node

    def _load(self, folder: Node, name: str, known: Node | None) -> Node | None:
        path, origin = os.path.join(folder.path, name), os.path.join(folder.origin, name)
        if path in self._made_up:
            return self._make_up(path, self._made_up[path])
        facts = {'zone': folder.zone, 'error': 'ENOENT'} if folder.is_new else self.source.stat(origin)
        kind = find_kind(facts)
        if path in self._above_made_up and kind != 'folder':
            if kind:
                raise Fallback('unsupported', path, 'needs a folder of the node below a link or a file')
            return self._make_up(path, None)
        check_lookup(path, facts)
        if not kind:
            return None
        node = known if known and is_same(known, facts['entry']) else self._add(path, '', 0, facts['entry'])
        node.adopt(facts, origin)
        node.is_pinned = node.is_folder and path in self._pinned
        return node

    def _make_up(self, path: str, text: str | None) -> Node:
        node = self.create(path, 'software', stat.S_IFDIR | 0o555 if text is None else stat.S_IFREG | 0o444)
        node.is_lasting = True
        if text:
            node.content.write(0, os.fsencode(text))
        return node


def find_kind(facts: JsonObject) -> str:
    return facts.get('entry', {}).get('kind', '')


def is_same(node: Node, entry: JsonObject) -> bool:
    """A changed file becomes another node, so the pages that the kernel has of a node are always valid."""
    return entry['kind'] == 'folder' if node.is_folder else node.entry.get('version') == entry['version']


def check_lookup(path: str, facts: JsonObject) -> None:
    if facts['zone'] == 'hidden':
        raise Fallback('read', path, 'hidden')
    if facts['zone'] == 'work' and find_kind(facts) == 'other':
        raise Fallback('unsupported', path, 'uses a pipe, a socket or a device')
    if facts.get('error', 'ENOENT') != 'ENOENT':
        raise Failure.from_name(facts['error'])
