"""Makes the steps of a plan (`src/core/replay/steps.ts`). After a crash, each step of the last batch runs again. It then
finds that it was made, or makes it, or raises an error. It never destroys what has changed since the check."""

from __future__ import annotations

import contextlib
import os
import stat
from typing import BinaryIO

from . import contents
from .group import Group, flush_own_names
from .paths import (
    Changed,
    Json,
    apply_settings,
    find,
    flush_folder,
    is_inode,
    is_unchanged,
    locate,
    open_entry,
    rename,
)


def replay_group(plans: list[Json], is_resumed: bool) -> list[Json]:
    """Returns the outcome of each plan. A resumed replay without its file of progress is complete."""
    group = Group(len(plans))
    complete = contextlib.suppress(FileNotFoundError) if is_resumed else contextlib.nullcontext()
    for part, plan in enumerate(plans):
        with group.blame([part]), complete, open(plan['progress'], 'r+b', 0) as progress:
            group.outcomes[part] = replay(plan['batches'], progress, is_resumed)
            for folder in list_folders(plan['batches'][-1:]):
                group.add_folder(part, folder)
    for part, outcome in enumerate(group.flush()):
        if not outcome:
            with group.blame([part]), contextlib.suppress(FileNotFoundError):
                os.unlink(plans[part]['progress'])
    # After a power cut, a replay that seems incomplete could undo later changes. But all changes are on the disk, so an
    # error here must not fail their items.
    with contextlib.suppress(OSError):
        flush_own_names(plan['progress'] for plan in plans)
    return group.outcomes


def replay(batches: list[list[Json]], progress: BinaryIO, is_resumed: bool) -> Json:
    """`progress` has one byte for each batch that has begun. The caller flushes the folders of the last batch.
    Returns the step that has failed, if any."""
    marks, count = len(progress.read()), 0
    # The first mark needs no flush if a resumed replay can assume it.
    assumed = int(bool(batches) and all(map(is_creation, batches[0])))
    begun = max(marks, assumed if is_resumed else 0)
    for index, batch in enumerate(batches):
        if index >= marks:
            mark_batch(progress, batches, index, index >= assumed)
        for step in batch:
            try:
                if index >= begun - 1:
                    make_step(step, index < begun)
            except OSError as fault:
                # The mark keeps the staged files.
                os.fsync(progress.fileno())
                return {'failed': count, 'reason': fault.strerror}
            count += 1
    return {}


def make_step(step: Json, is_resumed: bool) -> None:
    """A step that `yields` leaves a file as it is if another writer has replaced it since the check."""
    try:
        STEPS[step['kind']](step, is_resumed)
    except (Changed, FileExistsError):
        if not step.get('yields'):
            raise
        with locate(step['staged']) as address:
            os.unlink(address)


def is_creation(step: Json) -> bool:
    """The new name of such a step shows whether it was made, even if the person has deleted its staged file."""
    return step['kind'] == 'folder' or (step['kind'] == 'place' and 'replaced' not in step)


def mark_batch(progress: BinaryIO, batches: list[list[Json]], index: int, needs_flush: bool) -> None:
    for folder in list_folders(batches[index - 1 : index] if index > 0 else []):
        flush_folder(folder)
    # Unlike a write, this needs no space on a full disk.
    progress.truncate(index + 1)
    if needs_flush:
        os.fsync(progress.fileno())


def list_folders(batches: list[list[Json]]) -> set[str]:
    ends = ('path', 'from', 'staged')
    return {os.path.dirname(step[end]) for batch in batches for step in batch for end in ends if end in step}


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
