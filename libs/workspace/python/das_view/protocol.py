"""The messages of FUSE in version 7.31. Source: `linux/fuse.h`."""

from __future__ import annotations

import os
import stat
from struct import Struct

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .node import Node

VERSION = (7, 31)
# ASYNC_READ, ATOMIC_O_TRUNC, BIG_WRITES, PARALLEL_DIROPS, MAX_PAGES and CACHE_SYMLINKS. Without the flags for locks,
# the kernel handles them itself.
FEATURES = 1 << 0 | 1 << 3 | 1 << 5 | 1 << 18 | 1 << 22 | 1 << 23
WRITE_BYTES_MAX = 1024 * 1024
REQUEST_BYTES_MAX = WRITE_BYTES_MAX + 4096
BACKGROUND_REQUESTS_MAX = 256
# Programs choose their buffers by this size, and each write is a request.
PREFERRED_BYTES = 64 * 1024
FOREVER_S = 10**9
NS_PER_S = 10**9

# FORGET, INTERRUPT and BATCH_FORGET. The tree decides itself when it drops a node. An interrupted request continues,
# because programs do not expect EINTR from a file.
WITHOUT_REPLY = (2, 36, 42)
NOTIFY_INVAL_INODE = 2
KEEP_CACHE = 2
SET_MODE, SET_SIZE, SET_MTIME, SET_MTIME_NOW = 1 << 0, 1 << 3, 1 << 5, 1 << 8
RENAME_NOREPLACE = 1

# The formats skip the fields that the view does not use.
IN_HEADER = Struct('=4xIQQ16x')  # opcode, unique, nodeid
INIT_IN = Struct('=8xII')  # max_readahead, flags
SETATTR_IN = Struct('=I12xQ16xq12xI4xI')  # valid, size, mtime, mtimensec, mode
MKNOD_IN = Struct('=I12x')  # mode
MKDIR_IN = Struct('=I4x')  # mode
CREATE_IN = Struct('=II8x')  # flags, mode
OPEN_IN = Struct('=I4x')  # flags
NUMBER_IN = Struct('=Q')  # a node or a handle
RENAME2_IN = Struct('=QI4x')  # newdir, flags
TRANSFER_IN = Struct('=QQI20x')  # fh, offset, size
SETXATTR_IN = Struct('=8x')

OUT_HEADER = Struct('=IiQ')
INIT_OUT = Struct('=IIIIHHIIH34x')
ENTRY_OUT = Struct('=Q8xQQ8x')  # nodeid, entry_valid, attr_valid
ATTR_OUT = Struct('=Q8x')  # attr_valid
ATTR = Struct('=QQQqqqIIIIIII4xI4x')
OPEN_OUT = Struct('=QI4x')  # fh, open_flags
WRITE_OUT = Struct('=I4x')
STATFS_OUT = Struct('=QQQQQIII28x')
DIRENT = Struct('=QQII')
INVAL_INODE_OUT = Struct('=Qqq')

# An entry without a node. The kernel remembers that the name is missing.
MISSING_ENTRY = ENTRY_OUT.pack(0, FOREVER_S, 0) + bytes(ATTR.size)
# The C library skips a name with the number 0.
UNKNOWN_NUMBER = 0xFFFFFFFF


def pack_reply(unique: int, error: int, body: bytes = b'') -> bytes:
    return OUT_HEADER.pack(OUT_HEADER.size + len(body), -error, unique) + body


def pack_expiry(node: Node) -> bytes:
    """Returns the notice that the attributes of a node have expired. It needs no lock in the kernel. A notice about a
    name or about pages does, and could wait forever for a request that waits for the daemon."""
    return pack_reply(0, -NOTIFY_INVAL_INODE, INVAL_INODE_OUT.pack(node.number, -1, 0))


def pack_init(body: bytes) -> bytes:
    readahead, offered = INIT_IN.unpack_from(body)
    pages = WRITE_BYTES_MAX // os.sysconf('SC_PAGESIZE')
    queue = (BACKGROUND_REQUESTS_MAX, BACKGROUND_REQUESTS_MAX)
    return INIT_OUT.pack(*VERSION, readahead, offered & FEATURES, *queue, WRITE_BYTES_MAX, 1, pages)


def pack_attributes(node: Node, owner: tuple[int, int]) -> bytes:
    size = len(os.fsencode(node.target)) if stat.S_ISLNK(node.mode) else node.content.size
    seconds, ns = divmod(node.modified_ns, NS_PER_S)
    links = node.names and min(node.names - 1 + (node.entry.get('links') or 1 + node.is_folder), 0xFFFFFFFF)
    times = (seconds, seconds, seconds, ns, ns, ns)
    return ATTR.pack(node.number, size, (size + 511) // 512, *times, node.mode, links, *owner, PREFERRED_BYTES)


def pack_entry(node: Node, owner: tuple[int, int]) -> bytes:
    """The kernel looks up a name of one part at each use. The reply also renews the attributes."""
    name_s = FOREVER_S if node.is_lasting or node.is_pinned else 0
    return ENTRY_OUT.pack(node.number, name_s, FOREVER_S) + pack_attributes(node, owner)


def pack_name(name: str, number: int, file_type: int, next_offset: int) -> bytes:
    encoded = os.fsencode(name)
    return DIRENT.pack(number, next_offset, len(encoded), file_type >> 12) + encoded + bytes(-len(encoded) % 8)


def read_names(body: bytes, offset: int = 0) -> list[str]:
    return os.fsdecode(body[offset:-1]).split('\0')
