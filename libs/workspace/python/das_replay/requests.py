"""Answers the requests of the file service."""

from __future__ import annotations

import base64
import contextlib
import errno
import fcntl
import json
import os
import signal
import sys
from collections.abc import Generator
from concurrent.futures import ThreadPoolExecutor

from . import contents
from .paths import Json, apply_settings, closing, flush_folders, locate, open_entry, suppress_unsupported
from .steps import replay

# Concurrent flushes share one commit of the journal of the file system.
FLUSHES_AT_ONCE = 4
# The limits of the reply `attributes`.
ATTRIBUTES_MAX, VALUE_BYTES_MAX = 1024, 3072
ACLS = ('system.posix_acl_access', 'system.posix_acl_default')

# The open lock file, while this process has the lock.
held: list[int] = []


class PathError(OSError):
    """The reply names its `filename`, which is a path of the log."""


def serve() -> None:
    # The modes of a plan are final.
    os.umask(0)
    # The kernel sends this signal if a process opens a file during a lease.
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    for line in sys.stdin:
        request = json.loads(line)
        try:
            reply = {'value': HANDLERS[request['ask']](request) or {}}
        except OSError as fault:
            path = fault.filename if isinstance(fault, PathError) else None
            reply = {'code': errno.errorcode.get(fault.errno or 0, 'EIO'), 'path': path}
        except ValueError:
            # A text of the log stands for no bytes.
            reply = {'code': 'EINVAL'}
        with contextlib.suppress(BrokenPipeError):
            print(json.dumps(reply), flush=True)


def read_attributes(request: Json) -> Json:
    attributes: list[Json] = []
    # A program on this machine would not get these attributes either.
    skipped = contextlib.suppress(FileNotFoundError, NotADirectoryError, PermissionError)
    with skipped, suppress_unsupported(), locate(request['path']) as address:
        for name in os.listxattr(address, follow_symlinks=False)[:ATTRIBUTES_MAX]:
            if name.startswith('user.') or name in ACLS:
                value = os.getxattr(address, name, follow_symlinks=False)
                shown = {'value': base64.b64encode(value).decode()} if len(value) <= VALUE_BYTES_MAX else {}
                attributes.append({'name': name, **shown})
    return {'attributes': attributes}


def seal(request: Json) -> None:
    """Gives the staged files their last state, and writes them to the disk."""
    changes = request['changes']
    with ThreadPoolExecutor(FLUSHES_AT_ONCE) as pool:
        list(pool.map(seal_change, [change for change in changes if change['kind'] != 'link']))
    for change in changes:
        if change['kind'] == 'link':
            seal_change(change)
    flush_folders({change['staged'] for change in changes})


@contextlib.contextmanager
def name_errors(path: str) -> Generator[None]:
    try:
        yield
    except OSError as fault:
        raise PathError(fault.errno, fault.strerror, path) from fault


def seal_change(change: Json) -> None:
    with name_errors(change['path']):
        (stage_link if change['kind'] in ('symlink', 'link') else seal_file)(change)


def stage_link(change: Json) -> None:
    with locate(change['staged']) as address:
        if change['kind'] == 'link':
            with locate(change['origin']) as first:
                return os.link(first, address, follow_symlinks=False)
        os.symlink(change['target'], address)
        with closing(os.open(address, os.O_PATH | os.O_NOFOLLOW)) as link:
            apply_settings(link, change['set'])


def seal_file(change: Json) -> None:
    with open_entry(change['staged'], os.O_RDWR) as staged:
        if change['kind'] == 'create':
            os.ftruncate(staged, change['bytes'])
            for one in change['attributes']:
                os.setxattr(staged, one['name'], base64.b64decode(one.get('value', '')))
            apply_settings(staged, change['set'])
        else:
            contents.prepare(staged, change)
        os.fsync(staged)


def lock(request: Json) -> None:
    if not held:
        held.append(os.open(request['file'], os.O_RDWR | os.O_CREAT, 0o600))
        # Some cluster file systems have no locks. The steps still check each entry.
        with suppress_unsupported():
            fcntl.flock(held[0], fcntl.LOCK_EX)


def unlock(_: Json) -> None:
    if held:
        os.close(held.pop())


def replay_locked(request: Json) -> Json:
    """A replay without its file of progress is complete."""
    lock(request)
    outcome = replay(request) if os.path.exists(request['progress']) else {}
    if not outcome:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(request['progress'])
    return outcome


def find_open_file(request: Json) -> Json:
    """Returns a file that another process has open. Only its owner can find out, and not on every file system."""
    for path in request['paths']:
        with name_errors(path), open_entry(path, os.O_WRONLY) as handle:
            try:
                fcntl.fcntl(handle, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            except OSError as fault:
                if fault.errno == errno.EAGAIN and has_leases(handle):
                    return {'path': path}
    return {}


def has_leases(handle: int) -> bool:
    """NFS and SMB answer with EAGAIN unless their server has delegated the file."""
    with open('/proc/self/fdinfo/%d' % handle) as info, open('/proc/self/mountinfo', errors='replace') as mounts:
        [number] = [line.split()[1] for line in info if line.startswith('mnt_id:')]
        kinds = [line.split(' - ')[1] for line in mounts if line.split()[0] == number]
    return not any(kind.startswith(('nfs', 'cifs', 'smb')) for kind in kinds)


HANDLERS = {
    'attributes': read_attributes,
    'seal': seal,
    'lock': lock,
    'unlock': unlock,
    'findOpen': find_open_file,
    'replay': replay_locked,
}
