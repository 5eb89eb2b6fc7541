"""Compares the paths that a part has changed with their state before it."""

from __future__ import annotations

import stat

from .outcomes import Failure, Refusal

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .node import Node
    from .overlay import Overlay

# A file returns as a whole. If an item has not read this much of it, running the item in place is cheaper.
UNREAD_BYTES_MAX = 256 * 1024 * 1024


class PartEnd:
    """Collects the `ViewChange`s of a part. Raises Refusal if they cannot be returned exactly."""

    def __init__(self, overlay: Overlay) -> None:
        self._changes: list[JsonObject] = []
        self._incomplete: list[tuple[JsonObject, Node]] = []
        nodes = {path: overlay.tree.resolve(path) for path in sorted(overlay.before)}
        kept = {node.content.origin for node in nodes.values() if node and node.content.kept > 0 and not node.is_folder}
        self._read = overlay.opened | kept
        for path, node in nodes.items():
            if node is not None:
                self._compare(path, overlay.before[path], node)
        for path in reversed(nodes):
            if nodes[path] is None and 'entry' in overlay.before[path]:
                self._add(path, overlay.before[path]['entry'], {'kind': 'removal'})

    def complete(self) -> list[JsonObject]:
        """Fetches what the changed files have kept of old ones. Continues where it was if it is called again."""
        while self._incomplete:
            change, node = self._incomplete[-1]
            try:
                change['content'] = node.content.complete()
            except Failure as failure:
                raise Refusal('unsupported', node.path, 'moves or changes a file that cannot be read') from failure
            self._incomplete.pop()
        return self._changes

    def _compare(self, path: str, facts: JsonObject, node: Node) -> None:
        if facts['zone'] == 'temporary':
            raise Refusal('leftover', path)
        old = facts.get('entry', {})
        is_untouched = bool(old) and node.entry == old and node.content.origin == path and not node.is_changed
        obstacle = find_obstacle(node) or (None if is_untouched else find_inexactness(node, old))
        if obstacle:
            raise Refusal('unsupported', path, obstacle)
        mode = stat.S_IMODE(node.mode)
        if node.is_folder:
            if mode != old.get('mode'):
                self._add(path, old, {'kind': 'folder', 'mode': mode})
        elif not is_untouched:
            # The time of the return would make a file newer than one that has copied its time, which misleads make.
            fields = {'kind': 'file', 'mode': mode, 'bytes': node.content.size, 'modifiedNs': str(node.modified_ns)}
            self._incomplete.append((self._add(path, old, fields), node))

    def _add(self, path: str, old: JsonObject, fields: JsonObject) -> JsonObject:
        seen = {'seen': old['version']} if old else {}
        change = {'change': {**fields, 'path': path, **seen}, 'wasRead': bool(old) and path in self._read}
        self._changes.append(change)
        return change


def find_obstacle(node: Node) -> str | None:
    """Returns what prevents the end of a part, even if the content of the node is unchanged."""
    if node.writers > 0:
        return 'leaves a file open for writing'
    return 'creates a hard link' if node.names > 1 else None


def find_inexactness(node: Node, old: JsonObject) -> str | None:
    if stat.S_ISLNK(node.mode):
        return 'creates a link'
    if not node.is_folder and not stat.S_ISREG(node.mode):
        return 'leaves a pipe or a socket'
    if old and node.is_folder != (old['kind'] == 'folder'):
        return 'replaces a file by a folder' if node.is_folder else 'replaces a folder by a file'
    if stat.S_IMODE(node.mode) > 0o777:
        return 'sets a special bit of a mode'
    if node.content.count_unread_bytes() > UNREAD_BYTES_MAX:
        return 'moves or changes a large file that it does not read'
    return None
