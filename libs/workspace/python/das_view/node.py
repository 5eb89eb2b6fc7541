"""A file, folder or link of the view. The kernel knows it by its number."""

from __future__ import annotations

import stat
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .content import Content

# The kernel would open a pipe or a socket without a request. As a regular file, it causes a refusal.
TYPES = {'file': stat.S_IFREG, 'folder': stat.S_IFDIR, 'link': stat.S_IFLNK, 'other': stat.S_IFREG}


class Node:
    def __init__(self, number: int, path: str, zone: str, mode: int, content: Content) -> None:
        self.number = number
        # A file with several names has the latest one.
        self.path = path
        self.zone = zone
        self.mode = mode
        self.content = content
        self.target = ''
        self.modified_ns = time.time_ns()
        # The `FileEntry` of the submitter. It is empty for a node that the view or an item has created.
        self.entry: JsonObject = {}
        # The known names of a folder. None means that an item has removed the name.
        self.children: dict[str, Node | None] = {}
        # The submitter does not have this node, so a folder has no other names than its children.
        self.is_new = False
        self.is_changed = False
        # The facts hold for the whole job. Otherwise they hold for the part with the number `part`.
        self.is_lasting = False
        self.part = -1
        # The kernel keeps the name of this folder, although the facts can change.
        self.is_pinned = False
        self.names = 1
        self.handles = 0
        self.writers = 0

    @property
    def is_folder(self) -> bool:
        return stat.S_ISDIR(self.mode)

    @property
    def is_private(self) -> bool:
        return self.zone in ('hidden', 'private') or (self.zone == 'temporary' and not self.is_new)

    @property
    def is_writable(self) -> bool:
        return not self.is_private and self.zone not in ('software', 'readable')

    def adopt(self, facts: JsonObject) -> None:
        """Takes the attributes that the submitter has reported."""
        entry = self.entry = facts['entry']
        self.zone = facts['zone']
        self.mode = TYPES[entry['kind']] | entry['mode']
        self.target = entry.get('target', '')
        self.modified_ns = int(entry['modifiedNs'])
        # The folders above the project and /tmp are part of most paths, so asking again would slow down each item.
        is_passage = self.is_private and entry['kind'] == 'folder'
        self.is_lasting = is_passage or is_lasting_zone(self.zone)

    def touch(self) -> None:
        self.modified_ns = time.time_ns()

    def discard_if_unused(self) -> None:
        if self.names == 0 and self.handles == 0:
            self.content.discard()


def is_lasting_zone(zone: str) -> bool:
    return zone in ('software', 'state', 'cache')
