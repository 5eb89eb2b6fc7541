"""A file, folder or link of the mount. The kernel knows it by its number."""

from __future__ import annotations

import stat

from .clock import clock

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .content import Content

# The kernel would open a pipe or a socket without a request. As a regular file, it causes a fallback.
TYPES = {'file': stat.S_IFREG, 'folder': stat.S_IFDIR, 'link': stat.S_IFLNK, 'other': stat.S_IFREG}
# A folder passes on its default ACL, and its group if it has the setgid bit.
NO_HERITAGE: tuple[bytes, int | None] = (b'', None)
# With `relatime`, a read renews an access time that is older than this.
ACCESS_AGE_NS = 24 * 3600 * 10**9


class Node:
    def __init__(self, number: int, path: str, zone: str, mode: int, content: Content) -> None:
        self.number = number
        # The current path. A file with several names has the latest one.
        self.path = path
        self.zone = zone
        self.mode = mode
        self.content = content
        self.target = ''
        self.modified_ns = self.accessed_ns = self.changed_ns = clock.read_ns()
        # The `FileEntry` of the submitter. It is empty for a node that the FUSE server or an item has created.
        self.entry: JsonObject = {}
        # The known names of a folder. None means that an item has removed the name.
        self.children: dict[str, Node | None] = {}
        # The submitter does not have this node, so a folder has no other names than its children.
        self.is_new = False
        # The kinds of changes in this part: append, rewrite, mode, time and access.
        self.changes: set[str] = set()
        # The extended attributes of a new node, and the properties that it has inherited from its first folder.
        self.attributes: dict[str, bytes] = {}
        self.heritage = NO_HERITAGE
        self.device = 0
        # The facts hold for the whole job. Otherwise they hold for the part with the number `part`.
        self.is_lasting = False
        self.part = -1
        # The kernel keeps the name of this folder, although the facts can change.
        self.is_pinned = False
        # The names that the FUSE server has for this node, and the further links: other names, or those in a folder.
        self.names = 1
        self.other_links = int(stat.S_ISDIR(mode))
        self.handles = 0
        self.writers = 0

    @property
    def origin(self) -> str:
        """The path on the machine of the submitter before this part. A new node has it only while its place was free."""
        return self.content.origin

    @property
    def is_folder(self) -> bool:
        return stat.S_ISDIR(self.mode)

    @property
    def has_twins(self) -> bool:
        """The old file has several hard links."""
        return not self.is_folder and self.entry.get('links', 1) > 1

    @property
    def inode(self) -> int:
        """The names of one file are different nodes, but they have one version."""
        return int(self.entry['version'][:15], 16) if self.has_twins else self.number

    @property
    def is_cache_parent(self) -> bool:
        """An item has created this folder of state, such as ~/.cache, on the way to a cache."""
        children = filter(None, self.children.values())
        return (
            self.is_new and self.zone == 'state' and any(one.zone == 'cache' or one.is_cache_parent for one in children)
        )

    @property
    def is_private(self) -> bool:
        return self.zone in ('hidden', 'private')

    def adopt(self, facts: JsonObject, origin: str) -> None:
        """Takes the attributes that the submitter has reported."""
        entry = self.entry = facts['entry']
        self.zone, self.content.origin = facts['zone'], origin
        self.mode = TYPES[entry['kind']] | entry['mode']
        self.target, self.device, self.other_links = entry.get('target', ''), entry['device'], entry['links'] - 1
        self.modified_ns, self.changed_ns = int(entry['modifiedNs']), int(entry['changedNs'])
        self.accessed_ns = int(entry['accessedNs'])
        # The folders above the project and /tmp are part of most paths, so asking again would slow down each item.
        is_passage = self.is_private and entry['kind'] == 'folder'
        self.is_lasting = is_passage or is_lasting_zone(self.zone)

    def touch(self) -> None:
        self.modified_ns = self.changed_ns = clock.read_ns()
        self.changes.discard('time')

    def note_access(self) -> None:
        now = clock.read_ns()
        if self.accessed_ns <= max(self.modified_ns, self.changed_ns, now - ACCESS_AGE_NS):
            self.accessed_ns = now

    def discard_if_unused(self) -> None:
        if self.names == 0 and self.handles == 0:
            self.content.discard()


def is_discarded_zone(zone: str) -> bool:
    return zone in ('state', 'cache')


def is_writable_zone(zone: str) -> bool:
    return zone == 'work' or is_discarded_zone(zone)


def is_lasting_zone(zone: str) -> bool:
    return zone in ('software', 'cache')
