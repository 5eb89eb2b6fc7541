"""Makes the steps of a plan (`src/core/replay/steps.ts`). After a crash, each step of the last batch runs again. It then
finds that it was made, or makes it, or raises an error. It never destroys what has changed since the check."""

from __future__ import annotations

import os
import stat

from . import contents
from .paths import (
    Changed,
    Json,
    apply_settings,
    find,
    flush_folders,
    is_inode,
    is_unchanged,
    locate,
    open_entry,
    rename,
)


def replay(request: Json) -> Json:
    """The file `progress` ends with one byte for each batch that has begun. Returns the step that has failed, if any."""
    batches, count = request['batches'], 0
    with open(request['progress'], 'r+b', buffering=0) as progress:
        begun = len(progress.read().partition(b'\0')[2])
        for index, batch in enumerate(batches):
            if index >= begun:
                progress.write(b'.')
                os.fsync(progress.fileno())
            for step in batch:
                try:
                    if index >= begun - 1:
                        STEPS[step['kind']](step, index < begun)
                except OSError as fault:
                    return {'failed': count, 'reason': fault.strerror}
                count += 1
            flush_folders({step[end] for step in batch for end in ('path', 'from', 'staged') if end in step})
    return {}


def create_folder(step: Json, _: bool) -> None:
    with locate(step['path']) as address:
        try:
            os.mkdir(address, step['mode'] | 0o700)
        except FileExistsError:
            if not stat.S_ISDIR(os.lstat(address).st_mode):
                raise


def move(source: str, step: Json) -> None:
    found = find(step['path'])
    # An empty folder that the log has created has no identity.
    if found is not None and not is_unchanged(found, step.get('replaced')):
        raise Changed
    rename(source, step['path'], found is not None)


def rename_entry(step: Json, is_resumed: bool) -> None:
    if is_inode(find(step['from']), step.get('old')):
        move(step['from'], step)
    elif not (is_resumed and is_inode(find(step['path']), step.get('old'))):
        raise Changed


def remove(step: Json, _: bool) -> None:
    found = find(step['path'])
    if is_inode(found, step.get('old')):
        if not is_unchanged(found, step.get('old')):
            raise Changed
        with locate(step['path']) as address:
            (os.rmdir if step['isFolder'] else os.unlink)(address)


def is_consumed(step: Json, is_resumed: bool) -> bool:
    """The last act of a step is to remove its staged file."""
    return is_resumed and find(step['staged']) is None and find(step['path']) is not None


def place(step: Json, is_resumed: bool) -> None:
    if not is_consumed(step, is_resumed):
        move(step['staged'], step)


def change_content(step: Json, is_resumed: bool) -> None:
    if is_consumed(step, is_resumed):
        return
    try:
        with open_entry(step['staged'], os.O_RDWR) as staged:
            if step['kind'] == 'write':
                contents.write(staged, step, is_resumed)
            else:
                contents.append(staged, step)
    except PermissionError:
        # The step itself has made the file read-only, after it has written all bytes.
        found = find(step['path'])
        if not (is_resumed and found and stat.S_IMODE(found.st_mode) == step['set'].get('mode')):
            raise
    with locate(step['staged']) as address:
        os.unlink(address)


def set_attributes(step: Json, _: bool) -> None:
    old, settings = step.get('old'), step['set']
    with open_entry(step['path'], os.O_PATH) as handle:
        found = os.fstat(handle)
        if not is_unchanged(found, old) and not (old and is_unchanged(found, {**old, **settings})):
            raise Changed
        apply_settings(handle, settings)


STEPS = {
    'folder': create_folder,
    'rename': rename_entry,
    'remove': remove,
    'place': place,
    'write': change_content,
    'append': change_content,
    'attributes': set_attributes,
}
