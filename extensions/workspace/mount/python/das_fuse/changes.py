"""Converts the log of a part into the changes that the file service replays."""

from __future__ import annotations

import binascii
import os
import stat

from .log import describe_folder
from .losses import check_discarded, check_new
from .node import is_writable_zone
from .outcomes import Fallback
from .tree import list_ancestors

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .log import Log
    from .node import Node

HEADER_SEARCH_BYTES = 64 * 1024


def list_writes(log: Log, software: JsonObject) -> JsonObject:
    """Returns the `PartWrites`. Raises Fallback if the log cannot express the changes. `software`: the `SoftwareUse`
    of the shared mount, or empty."""
    check_writers(log)
    names = {os.path.join(folder.path, name): folder.children.get(name) for folder, name in log.names if folder.names}
    new = {path: node for path, node in sorted(names.items()) if node and not log.is_real(node)}
    changed = [node for node in log.changed if node.zone == 'work' and node.names > 0]
    for node in (*new.values(), *changed):
        check_node(node)
    check_new(log, new, software)
    old = [node for node in changed if node.entry and node.changes]
    check_discarded(log, old, software)
    for node in log.read:
        if node in log.mergeable or (node.entry and node.zone == 'work' and node.changes):
            log.expect(node)
    merged = set(log.mergeable.values())
    expected = [(path, seen) for path, seen in log.expected.items() if path not in merged]
    changes = [wrap({'kind': 'expect', 'path': path, **({'seen': seen} if seen else {})}) for path, seen in expected]
    early, late = divide_steps(log.steps, new)
    changes += map(wrap, early)
    add_new(changes, log, new)
    changes += map(wrap, late)
    changes += [describe_old(log, node) for node in old if not node.is_folder]
    # A folder gets its mode and its time after its content.
    folders = [node for node in changed if node.is_folder and node.changes]
    changes += [describe_old(log, node) for node in sorted(folders, key=lambda one: one.path, reverse=True)]
    # If an item has moved or removed a file, a new one can be the only copy of its content.
    replaced = [] if early or late else list_replaced(log)
    return {'changes': changes, 'locked': [node.origin for node in log.locked], 'replaced': replaced}


def list_replaced(log: Log) -> list[JsonObject]:
    """Returns the `ReplacedFile`s: those whose new content cannot depend on the old one."""
    return [
        {'path': path, **({'old': {name: node.entry[name] for name in ('bytes', 'modifiedNs')}} if node.entry else {})}
        for path, node in log.replaced.items()
        if node not in log.read and node not in log.locked
    ]


def wrap(change: JsonObject, node: Node | None = None) -> JsonObject:
    """Returns a `MountChange`. It has content if `node` is given."""
    if node is None:
        return {'change': change}
    ranges = node.content.list_ranges()
    data = {'dataBytes': sum(end - start for start, end in ranges)}
    return {'change': {**change, **data}, 'content': {'file': node.content.file or '', 'ranges': ranges}}


def check_writers(log: Log) -> None:
    """The kernel can hold the changes of a mapping until it is closed. So an open file could hide a forbidden write."""
    for node in log.changed:
        if not is_writable_zone(node.zone):
            check_closed(node)


def check_closed(node: Node) -> None:
    if node.writers > 0:
        raise Fallback('unsupported', node.path, 'leaves a file open for writing')


def check_node(node: Node) -> None:
    check_closed(node)
    if stat.S_IFMT(node.mode) not in (stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK):
        raise Fallback('unsupported', node.path, 'leaves a pipe or a socket')
    if node.mode & (stat.S_ISUID if node.is_folder else 0o7000):
        raise Fallback('unsupported', node.path, 'changes a file with a special bit in its mode')


def divide_steps(steps: list[JsonObject], new: dict[str, Node]) -> tuple[list[JsonObject], list[JsonObject]]:
    """Returns the steps before the new entries, and those after them. So `gzip` loses its input only when its output
    exists. A removal is omitted if a new file takes the name, which then is never missing."""
    early: list[JsonObject] = []
    late: list[JsonObject] = []
    used, above = set(), set()
    for step in reversed(steps):
        path = step['path']
        around = {path, *list_ancestors(path)}
        is_movable = step['kind'] == 'remove' and path not in above and not around & used
        if is_movable and not any(one in new for one in around):
            late.append(step)
        elif is_movable and path in new and not new[path].is_folder and not step['isFolder']:
            used.add(path)
            above.update(around)
        else:
            early.append(step)
            for one in (path, step.get('from', path)):
                used.add(one)
                above.update(list_ancestors(one))
    return early[::-1], late[::-1]


def add_new(changes: list[JsonObject], log: Log, new: dict[str, Node]) -> None:
    first: dict[Node, int] = {}
    for path, node in new.items():
        mode, times = stat.S_IMODE(node.mode), describe_times(node)
        if node in first:
            changes.append(wrap({'kind': 'link', 'path': path, 'file': first[node]}))
        elif node.is_folder:
            changes.append(wrap(describe_folder(node)))
        elif stat.S_ISLNK(node.mode):
            changes.append(wrap({'kind': 'symlink', 'path': path, 'target': node.target, 'set': times}))
        elif node in log.mergeable:
            changes.append(
                wrap({'kind': 'append', 'path': path, 'newMode': mode, 'set': {}, **find_header(node)}, node)
            )
        else:
            first[node] = len(changes)
            attributes = [
                {'name': name, 'value': binascii.b2a_base64(value, newline=False).decode()}
                for name, value in node.attributes.items()
            ]
            fields = {'bytes': node.content.size, 'set': {'mode': mode, **times}, 'attributes': attributes}
            changes.append(wrap({'kind': 'create', 'path': path, **fields}, node))


def find_header(node: Node) -> JsonObject:
    """Programs write a header into a file that they find empty. It is a first line that other lines follow, and differ from."""
    first, *others = node.content.read(0, HEADER_SEARCH_BYTES).splitlines(keepends=True) or [b'']
    return {'header': first[:256].decode('latin-1')} if others and first not in others else {}


def describe_times(node: Node) -> JsonObject:
    return {'modifiedNs': str(node.modified_ns), 'accessedNs': str(node.accessed_ns)}


def describe_old(log: Log, node: Node) -> JsonObject:
    """Describes the changes within a folder or an old file."""
    kinds = node.changes
    values = {'mode': stat.S_IMODE(node.mode)} if 'mode' in kinds else {}
    fields = {'path': node.path, 'set': values}
    if kinds & {'time', 'access'}:
        values.update(describe_times(node))
        if node.is_folder and 'time' not in kinds:
            del values['modifiedNs']
    elif kinds & {'append', 'rewrite'} and node.origin in log.expected:
        # The time of the replay would make the file newer than the files that were made of it, which misleads make.
        values.update({'modifiedNs': describe_times(node)['modifiedNs']})
    if 'rewrite' in kinds:
        return wrap({'kind': 'write', **fields, 'keptBytes': node.content.kept, 'bytes': node.content.size}, node)
    return wrap({'kind': 'append', **fields}, node) if 'append' in kinds else wrap({'kind': 'attributes', **fields})
