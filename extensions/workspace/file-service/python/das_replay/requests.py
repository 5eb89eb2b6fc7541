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

from . import contents, databases
from .group import Group, flush_own_names, name_error
from .paths import Json, apply_settings, closing, locate, open_entry, suppress_unsupported
from .steps import replay_group

# The limits of the reply `attributes`.
ATTRIBUTES_MAX, VALUE_BYTES_MAX = 1024, 3072
ACLS = ('system.posix_acl_access', 'system.posix_acl_default')

# The open lock file, while this process has the lock.
held: list[int] = []


def serve() -> None:
    # The modes of a plan are final.
    os.umask(0)
    # The kernel sends this signal if a process opens a file during a lease.
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    for line in sys.stdin:
        request = json.loads(line)
        try:
            reply = {'value': HANDLERS[request['ask']](request)}
        except (OSError, ValueError) as fault:
            reply = {'code': name_error(fault)}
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


def seal(request: Json) -> list[Json]:
    """Gives the staged files their last state, and writes them to the disk. Then waits for the lock."""
    group = Group(len(request['parts']))
    for part, changes in enumerate(request['parts']):
        for change in sorted(changes, key=lambda one: one['kind'] == 'link'):
            group.add_folder(part, os.path.dirname(change['staged']))
            with group.blame([part], change['path']):
                if change['kind'] in ('symlink', 'link'):
                    stage_link(change)
                    continue
                with open_entry(change['staged'], os.O_RDWR) as staged:
                    seal_file(staged, change)
                    group.add_file(part, staged, change['path'])
    outcomes = group.flush()
    lock(request['lock'])
    lock_databases(group, request['parts'])
    return outcomes


def lock_databases(group: Group, parts: list[list[Json]]) -> None:
    """Keeps local programs out of the databases that the parts rewrite, from before their check until the replay ends."""
    for part, changes in enumerate(parts):
        for path in [change['origin'] for change in changes if change['kind'] == 'write']:
            # The check reports a missing file.
            with group.blame([part], path), contextlib.suppress(FileNotFoundError, NotADirectoryError):
                if not group.outcomes[part] and not databases.try_lock(path):
                    group.outcomes[part] = {'openPath': path}


def stage_link(change: Json) -> None:
    with locate(change['staged']) as address:
        if change['kind'] == 'link':
            with locate(change['origin']) as first:
                return os.link(first, address, follow_symlinks=False)
        os.symlink(change['target'], address)
        with closing(os.open(address, os.O_PATH | os.O_NOFOLLOW)) as link:
            apply_settings(link, change['set'])


def seal_file(staged: int, change: Json) -> None:
    if change['kind'] != 'create':
        return contents.prepare(staged, change)
    if change['dataBytes'] != change['bytes']:
        os.ftruncate(staged, change['bytes'])
    for one in change['attributes']:
        os.setxattr(staged, one['name'], base64.b64decode(one.get('value', '')))
    apply_settings(staged, change['set'])


def lock(file: str) -> None:
    if not held:
        if not os.path.exists(file):
            os.makedirs(os.path.dirname(file), 0o700, exist_ok=True)
            # Without this folder, each recorded replay would seem complete.
            flush_own_names([os.path.dirname(file)])
        # Some cluster file systems have no locks. The steps still check each entry.
        with closing(os.open(file, os.O_RDWR | os.O_CREAT, 0o600)) as handle, suppress_unsupported():
            fcntl.flock(handle, fcntl.LOCK_EX)
            held.append(os.dup(handle))


def prepare(request: Json) -> list[Json]:
    """Creates the files of progress, and writes them and the drafts of the records to the disk."""
    group = Group(len(request['parts']))
    for part, files in enumerate(request['parts']):
        # A rename can replace a file that is read-only. Its copy has shown that it can be read.
        modes = {**dict.fromkeys(files['saved'], os.O_RDONLY), **dict.fromkeys(files['rewritten'], os.O_WRONLY)}
        for path, mode in modes.items():
            with group.blame([part], path):
                if is_open_elsewhere(path, mode):
                    group.outcomes[part] = {'openPath': path}
        with group.blame([part]), closing(os.open(files['draft'], os.O_WRONLY)) as draft:
            os.close(os.open(files['progress'], os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
            group.add_file(part, draft)
    outcomes = group.flush()
    flush_own_names(files['progress'] for files in request['parts'])
    return outcomes


def replay(request: Json) -> list[Json]:
    """Unless this process has had the lock since the check, another one can have begun the replays."""
    is_resumed = not held
    lock(request['lock'])
    with closing(held.pop()) if held else contextlib.nullcontext(), databases.unlock_afterwards():
        # Other processes already rely on the replay, so an error cannot prevent it.
        with contextlib.suppress(OSError):
            flush_own_names(plan['record'] for plan in request['plans'])
        return replay_group(request['plans'], is_resumed)


def is_open_elsewhere(path: str, mode: int) -> bool:
    """Only the owner of a file can find out, and not on every file system."""
    with databases.open_once(path, mode) as handle:
        try:
            fcntl.fcntl(handle, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        except OSError as fault:
            return fault.errno == errno.EAGAIN and has_leases(handle)
        # Otherwise the replay would wait for its own lease. An open of another process can already have ended it.
        with contextlib.suppress(OSError):
            fcntl.fcntl(handle, fcntl.F_SETLEASE, fcntl.F_UNLCK)
    return False


def has_leases(handle: int) -> bool:
    """NFS and SMB answer with EAGAIN unless their server has delegated the file."""
    with open('/proc/self/fdinfo/%d' % handle) as info, open('/proc/self/mountinfo', errors='replace') as mounts:
        [number] = [line.split()[1] for line in info if line.startswith('mnt_id:')]
        kinds = [line.split(' - ')[1] for line in mounts if line.split()[0] == number]
    return not any(kind.startswith(('nfs', 'cifs', 'smb')) for kind in kinds)


HANDLERS = {'attributes': read_attributes, 'seal': seal, 'prepare': prepare, 'replay': replay}
