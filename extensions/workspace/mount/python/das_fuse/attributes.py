"""Extended attributes and access control lists (ACLs). The mount knows the names that begin with `user.`, and ACLs."""

from __future__ import annotations

import errno
import os
import stat

from . import protocol as fuse
from .acl import ACCESS_ACL, DEFAULT_ACL, MASK, parse_acl, to_mode
from .outcomes import Failure, Fallback

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .node import Node
    from .overlay import Overlay

# The limits of `fileChangeSchema` and `fileAttributeSchema`.
ATTRIBUTES_MAX, VALUE_BYTES_MAX = 32, 3072


class Attributes:
    """Each handler takes a node and a request, and returns the reply."""

    def __init__(self, overlay: Overlay) -> None:
        self._overlay = overlay

    def list(self, node: Node, body: bytes) -> bytes:
        return pack_value(b''.join(os.fsencode(name) + b'\0' for name in self._read_all(node)), body)

    def get(self, node: Node, body: bytes) -> bytes:
        [name] = fuse.read_names(body, fuse.XATTR.size)
        if not is_known(name) or name not in self._read_all(node):
            raise Failure(errno.ENODATA)
        value = self._read_all(node)[name]
        # The kernel rejects an ACL with users that the namespace does not know.
        if value is None or not name.startswith('user.'):
            raise Fallback('unsupported', node.path, 'reads an access control list or a private attribute')
        return pack_value(value, body)

    def set(self, node: Node, body: bytes) -> None:
        _, flags = fuse.XATTR.unpack_from(body)
        encoded, value = body[fuse.XATTR.size :].split(b'\0', 1)
        name = os.fsdecode(encoded)
        exists = name in self._read_all(node)
        if name == ACCESS_ACL and not exists and MASK not in parse_acl(value):
            # `cp -p` sets the mode in this way.
            return self._overlay.set_mode(node, node.mode & 0o7000 | to_mode(value))
        if flags & (os.XATTR_CREATE if exists else os.XATTR_REPLACE):
            raise Failure(errno.EEXIST if exists else errno.ENODATA)
        self._check_change(node, name, len(value) > VALUE_BYTES_MAX or len(node.attributes) >= ATTRIBUTES_MAX)
        node.attributes[name] = value

    def remove(self, node: Node, body: bytes) -> None:
        [name] = fuse.read_names(body)
        if name in self._read_all(node):
            self._check_change(node, name, False)
            del node.attributes[name]
        elif name not in (ACCESS_ACL, DEFAULT_ACL):
            raise Failure(errno.ENODATA)

    def _check_change(self, node: Node, name: str, is_too_large: bool) -> None:
        if is_too_large or not (name.startswith('user.') and node.is_new and stat.S_ISREG(node.mode)):
            raise Fallback('unsupported', node.path, 'changes an access control list or an extended attribute')
        self._overlay.change(node, 'attributes')

    def _read_all(self, node: Node) -> dict[str, bytes | None]:
        if stat.S_ISLNK(node.mode):
            return {}
        if node.entry:
            return self._overlay.tree.source.read_attributes(node.origin)
        acl = node.heritage[0]
        inherited = {ACCESS_ACL: MASK in parse_acl(acl), DEFAULT_ACL: acl and node.is_folder}
        return {**{name: None for name, exists in inherited.items() if exists}, **node.attributes}


def is_known(name: str) -> bool:
    return name.startswith('user.') or name in (ACCESS_ACL, DEFAULT_ACL)


def pack_value(value: bytes, request: bytes) -> bytes:
    """A request without a buffer asks for the size."""
    size, _ = fuse.XATTR.unpack_from(request)
    if 0 < size < len(value):
        raise Failure(errno.ERANGE)
    return value if size else fuse.XATTR.pack(len(value), 0)
