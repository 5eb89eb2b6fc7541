"""Runs the command `das`, which does all that needs the private files of the user (ADR 31)."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from typing import IO, TypedDict

from das_node.errors import NotReachable

# The first start in a clone installs packages and builds the project.
START_TIMEOUT = 900
NOTES_TIMEOUT = 2
ANSWER_CHARS = 1024 * 1024


class Credentials(TypedDict, total=False):
    urls: list[str]
    token: str
    ca: str
    ownNodes: list[str]
    home: str
    processes: dict[str, int]
    hosts: dict[str, int | None]


def ask_das(flags: list[str], token: str | None) -> Credentials | None:
    """Runs `das env --for-client`, which starts the local cluster if necessary.

    Returns None if there is no `das`. Raises `NotReachable` with the error of `das`.
    """
    program = shutil.which('das')
    if program is None:
        return None
    try:
        answer = _run([program, 'env', '--for-client', *flags], _create_env(token))
    except (OSError, subprocess.TimeoutExpired) as error:
        raise NotReachable(f'no cluster found: {error}', hint='start one with `das up`') from None
    try:
        known: Credentials = json.loads(answer)
        if isinstance(known['urls'][0], str):
            return known
    except (ValueError, LookupError, TypeError):
        pass
    raise NotReachable(f'{program} has printed no addresses', hint='check that it belongs to DAS Node')


def start_das(words: list[str], token: str | None, ca: str | None) -> subprocess.Popen[bytes] | None:
    """Starts `das` in its own session, with one pipe for its input and one for all output. None if there is no `das`."""
    program, env = shutil.which('das'), _create_env(token)
    if program is None:
        return None
    with tempfile.TemporaryFile(buffering=0) as ca_file:
        if ca is not None:
            ca_file.write(ca.encode())
            env['DAS_CA_FILE'] = f'/proc/self/fd/{ca_file.fileno()}'
        return subprocess.Popen(
            [program, *words],
            env=env,
            # The lock of a buffer would stay taken in the child of a `fork`.
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            pass_fds=[ca_file.fileno()],
            start_new_session=True,
        )


def _create_env(token: str | None) -> dict[str, str]:
    """The token is in a variable, because all users can read the arguments of a process."""
    env = dict(os.environ)
    # The address of the local cluster stays. Without it, `das` could send the token of that cluster to the one of a login.
    if env.get('DAS_URL') != env.get('DAS_LOCAL_URL'):
        env.pop('DAS_URL', None)
    return {**env, 'DAS_TOKEN': token} if token else env


def _run(command: list[str], env: dict[str, str]) -> str:
    """Returns the first line of the output. The pipes never end if a background process has inherited them."""
    pipe = subprocess.PIPE
    process = subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, errors='replace')
    assert process.stdout is not None
    failure: list[str] = []
    reader = threading.Thread(target=_show_notes, args=(process.stderr, failure), daemon=True)
    reader.start()
    with process.stdout as output:
        try:
            code = process.wait(START_TIMEOUT)
        finally:
            process.kill()
            process.wait()
        reader.join(NOTES_TIMEOUT)
        if code:
            raise NotReachable(f'no cluster found: {"".join(failure).strip() or f"`das` exited with {code}"}')
        return str(output.readline(ANSWER_CHARS))


def _show_notes(lines: IO[str], failure: list[str]) -> None:
    """Shows notes at once, because a silent build looks like a hang. Adds the lines of an error to `failure`."""
    with lines:
        for line in lines:
            if failure or line.startswith('error:'):
                failure.append(line.removeprefix('error: '))
            else:
                print(line, end='', file=sys.stderr, flush=True)
