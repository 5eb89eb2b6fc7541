"""Access control lists (ACLs), as far as they decide the mode of an entry."""

from __future__ import annotations

import stat
from struct import Struct

from .outcomes import Fallback

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .node import Node
    from .source import Source

ACCESS_ACL, DEFAULT_ACL = 'system.posix_acl_access', 'system.posix_acl_default'
# Source: `linux/posix_acl_xattr.h`. The entries follow a header of 4 bytes.
ACL_ENTRY = Struct('<HH4x')  # tag, rights
OWNER, GROUP, MASK, OTHERS = 0x01, 0x04, 0x10, 0x20


def parse_acl(acl: bytes) -> dict[int, int]:
    return dict(ACL_ENTRY.iter_unpack(acl[4:]))


def to_mode(acl: bytes) -> int:
    rights = parse_acl(acl)
    return rights[OWNER] << 6 | rights.get(MASK, rights[GROUP]) << 3 | rights[OTHERS]


def read_heritage(source: Source, folder: Node) -> tuple[bytes, int | None]:
    """Returns the default ACL and the group that a new entry of the folder gets."""
    if not folder.entry:
        acl, group = folder.heritage
    else:
        acl, group = source.read_attributes(folder.origin).get(DEFAULT_ACL, b''), folder.entry['group']
    if acl is None:
        raise Fallback('unsupported', folder.path, 'uses a long access control list')
    return acl, group if folder.mode & stat.S_ISGID else None
