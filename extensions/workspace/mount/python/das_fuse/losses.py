"""Finds what a part would lose on its way back: files whose copies do not return, and modes and groups of files."""

from __future__ import annotations

import os
import re
import stat

from .node import is_discarded_zone
from .outcomes import Fallback

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .log import Log
    from .node import Node

# Python and Numba write these files, first under a longer name.
BYTECODE = re.compile(r'\.(pyc|nbi|nbc)(\.[^/]+)?$')


def check_new(log: Log, new: dict[str, Node], software: JsonObject) -> None:
    """Raises Fallback if a new entry would differ on the machine of the submitter."""
    # A program can copy a mode, but the mount shows only the rights of the submitter for the file of another user.
    masked = [node for node in log.foreign if not node.mode & stat.S_IWUSR]
    sizes = {*(node.content.size for node in masked), *software.get('maskedSizes', ())}
    has_data = software.get('hasMaskedData') or any(node.zone != 'software' for node in masked)
    for path, node in new.items():
        if not node.mode & stat.S_IWUSR and (has_data or node.content.size in sizes):
            raise Fallback('unsupported', path, 'copies the mode of a file of another user')
        target = node.target and os.path.normpath(os.path.join(os.path.dirname(path), node.target))
        if target and (is_only_here(log, target) or target in software.get('cached', ())):
            raise Fallback('unsupported', path, 'creates a link to a file that does not return')
    # `sed -i` and `gzip` pass on the group of the file that they remove, but the mount shows only one group.
    groups = {node.heritage[1] for node in new.values() if stat.S_ISREG(node.mode)}
    for node in log.removed:
        if node in log.read and node.entry.get('hasForeignGroup') and groups - {node.entry['group']}:
            raise Fallback('unsupported', node.origin, 'replaces a file of another group')


def is_only_here(log: Log, path: str) -> bool:
    node = log.tree.resolve(path)
    return path.startswith('/.das/') or (node is not None and node.is_new and is_discarded_zone(node.zone))


def list_left(log: Log) -> list[Node]:
    """Returns the changed nodes of state and caches."""
    left = [node for node in log.changed if node.zone != 'work' and node.names > 0 and node.changes]
    for (folder, name), before in log.discarded_names.items():
        node = folder.children.get(name)
        if node is not before:
            left += filter(None, (node, before))
    return left


def check_discarded(log: Log, old: list[Node], software: JsonObject) -> None:
    """Raises Fallback if a change does not return, and no program rebuilds it. `old`: the changed files of the work."""
    left = list_left(log)
    state = [node.path for node in left if node.zone == 'state' and not node.is_cache_parent]
    if state:
        # A file sorts after its new folders, and gives the narrower hint.
        raise Fallback('write', max(state))
    own = [(node.path, node.content.size) for node in left if node.zone == 'cache' and stat.S_ISREG(node.mode)]
    cached = [(path, size) for path, size in (*own, *software.get('cached', {}).items()) if size > 0]
    check_moves(log, old, cached)
    for path, _ in cached:
        if '/__pycache__/' in path and not BYTECODE.search(path):
            raise Fallback('leftover', path)


def check_moves(log: Log, old: list[Node], cached: list[tuple[str, int]]) -> None:
    """A copy in a cache and a removal are a move. An archive has another size, so a name that is gone suffices."""
    lost = log.removed + [node for node in old if 'rewrite' in node.changes]
    sizes = {size for _, size in cached}
    may_be_archived = any('/__pycache__/' not in path and '/hsperfdata_' not in path for path, _ in cached)
    for node in lost:
        is_archived = may_be_archived and log.tree.resolve(node.path) is None
        if node in log.read and (is_archived or node.entry['bytes'] in sizes):
            raise Fallback('unsupported', node.origin, 'changes a cache, and also removes or overwrites a file')
