"""Finds the addresses and the token of a cluster, in the same places as the command `das`."""

from __future__ import annotations

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import threading
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit

from .errors import DasError, NotReachable
from .trust import find_pinned_ca, read_ca_file

# The first start in a clone installs packages and builds the project.
START_TIMEOUT = 900
NOTES_TIMEOUT = 2


class Endpoint(NamedTuple):
    """Where a cluster is. `home` is set if the addresses come from a home on this machine. `ca` is PEM."""

    urls: list[str]
    token: str | None
    home: Path | None = None
    ca: str | None = None

    def __repr__(self) -> str:
        return f'Endpoint({self.urls})'


def find_cluster(url: str | Sequence[str] | None = None, token: str | None = None) -> Endpoint:
    """Returns the given cluster, or the one of `DAS_URL`, the home or `das login`. It has no addresses if none runs."""
    given = url or os.environ.get('DAS_URL')
    login = _read_login(token)
    if given:
        return _add_trust(_find_given(parse_urls(given), token, login))
    home = _find_home()
    if login and not _is_private(home):
        return _add_trust(login)
    local = _read_home(home, token)
    return _add_trust(login if login and not (local.urls and local.token) else local)


def _find_given(urls: list[str], token: str | None, login: Endpoint | None) -> Endpoint:
    if login and set(urls) <= set(login.urls):
        return login._replace(urls=urls)
    found, home = Endpoint(urls, _check_token(token or _read_token(None))), _find_home()
    if not any(url.startswith('https:') for url in urls) or not _is_private(home):
        return found
    # Other addresses may lead to another cluster, or to a proxy with a public certificate.
    ports = {urlsplit(url).port for url in list_home_urls(home) if url.startswith('https:')}
    is_local = any(urlsplit(url).port in ports for url in urls)
    return found._replace(ca=_read_home_ca(_select_folder(home))) if is_local else found


def _add_trust(endpoint: Endpoint) -> Endpoint:
    """The pin of a token takes precedence over `DAS_CA_FILE`, and this over the CA that was found with the addresses."""
    ca = read_ca_file() or endpoint.ca
    pinned = re.fullmatch(r'(das_[\w-]+)\.([\w-]+)', endpoint.token or '')
    if pinned is None or not endpoint.urls:
        return endpoint._replace(ca=ca)
    return endpoint._replace(token=pinned[1], ca=find_pinned_ca(endpoint.urls, pinned[2], ca))


def parse_urls(given: str | Sequence[str]) -> list[str]:
    """Returns base URLs from a list, or from a text with commas. Raises `ValueError`."""
    urls = [url.strip().rstrip('/') for url in (given.split(',') if isinstance(given, str) else given)]
    if not all(re.fullmatch(r'https?://[^\s/@]+(/[^\s@]*)?', url) for url in urls):
        raise ValueError(
            'the URL of a node must look like https://host:port or http://host:port, without user and password'
        )
    return urls


def select_addresses(given: Sequence[str], announced: Sequence[str], *, has_ca: bool = False) -> list[str]:
    """Returns the addresses of nodes that may get the token of a client with the `given` addresses.

    Any node can announce any address. So a server needs a certificate of the cluster's CA, or one for a given host.
    Plain HTTP is used only within this machine. Behind a tunnel or a proxy, the loopback ports of the nodes can belong
    to any program on this machine. So they count only if one of them is given.
    """
    secure = {urlsplit(url).hostname for url in given if url.startswith('https:')}
    is_local = bool({*map(_get_loopback_port, given)} & {*map(_get_loopback_port, announced)} - {None})

    def is_safe(url: str) -> bool:
        is_loopback = _get_loopback_port(url) is not None
        if is_loopback and not is_local:
            return False
        if url.startswith('https://'):
            return has_ca or urlsplit(url).hostname in secure
        return url.startswith('http://') and is_loopback and not secure

    return list(filter(is_safe, announced))


def _get_loopback_port(url: str) -> str | None:
    found = re.fullmatch(r'(?:127(?:\.\d+){3}|localhost|\[::1\])(:\d+)?', urlsplit(url).netloc, re.IGNORECASE)
    return (found[1] or '') if found else None


def list_home_urls(home: Path) -> list[str]:
    """Returns the addresses of the cluster that runs in a home now. Raises `DasError` if the home is not private."""
    try:
        state = json.loads((_select_folder(home) / 'cluster.json').read_bytes())
        # The ports of an earlier boot or of another machine can belong to any program.
        is_current = state['state'] == 'ready' and state['machine'].get('boot') == _read_boot_id()
        return [node['rest'] for node in state['nodes'] if 'rest' in node and _is_running(node)] if is_current else []
    except (FileNotFoundError, ValueError, LookupError, TypeError, AttributeError):
        return []


def list_home_nodes(home: Path) -> list[str]:
    """Returns the names of the nodes of a home, also of those that are down."""
    try:
        return [node['name'] for node in json.loads((_select_folder(home) / 'cluster.json').read_bytes())['nodes']][:64]
    except (FileNotFoundError, ValueError, LookupError, TypeError):
        return []


def _is_running(node: dict[str, Any]) -> bool:
    """The file of a killed cluster still lists its nodes. The start time tells a process from a later one with its ID."""
    if node.get('state') != 'ready' or 'process' not in node:
        return False
    if not node['process']['started']:
        return True
    try:
        fields = Path(f'/proc/{node["process"]["pid"]}/stat').read_text().rpartition(')')[2].split()
    except OSError:
        return False
    return fields[0] != 'Z' and fields[19] == node['process']['started']


def start_cluster(endpoint: Endpoint) -> Endpoint:
    """Starts the cluster of a home unless it runs, as `das run` does. Raises `NotReachable`."""
    assert endpoint.home is not None
    places = f'DAS_URL is not set, and no cluster runs in {endpoint.home} (DAS_HOME, the nearest .das, or the default)'
    program = shutil.which('das')
    if program is None:
        raise NotReachable(
            f'no cluster found: {places}', hint='start one with `das up`, run `das login`, or pass url= and token='
        )
    # Without a display, `das open` only makes sure that the cluster runs.
    env = {name: value for name, value in os.environ.items() if name not in ('DISPLAY', 'WAYLAND_DISPLAY')}
    command = [program, 'open', '--home', str(endpoint.home)]
    try:
        failure = _run_with_notes(command, env)
    except (OSError, subprocess.TimeoutExpired) as error:
        failure = f'{error}; start one with `das up`'
    if failure:
        raise NotReachable(f'no cluster found: {places}; {failure}')
    return _add_trust(_read_home(endpoint.home, endpoint.token))


def _run_with_notes(command: list[str], env: dict[str, str]) -> str | None:
    """Runs `das`, and returns its error if it fails. Shows its notes at once, because a silent build looks like a hang."""
    failure: list[str] = []

    def relay() -> None:
        assert process.stderr is not None
        with process.stderr as lines:
            for line in lines:
                if failure or line.startswith('error:'):
                    failure.append(line)
                elif 'signs in' not in line:
                    print(line, end='', file=sys.stderr, flush=True)

    null = subprocess.DEVNULL
    process = subprocess.Popen(command, env=env, stdin=null, stdout=null, stderr=subprocess.PIPE, errors='replace')
    reader = threading.Thread(target=relay, daemon=True)
    reader.start()
    try:
        code = process.wait(START_TIMEOUT)
    finally:
        process.kill()
        process.wait()
    # The pipe never ends if a background process has inherited it.
    reader.join(NOTES_TIMEOUT)
    return (''.join(failure).strip() or f'`das` exited with {code}') if code else None


def _find_home() -> Path:
    if os.environ.get('DAS_HOME'):
        return Path(os.environ['DAS_HOME']).absolute()
    here = Path.cwd()
    if (here / '.das').exists():
        return here / '.das'
    for folder in here.parents:
        if _is_private(folder / '.das'):
            return folder / '.das'
    state = Path(os.environ.get('XDG_STATE_HOME', ''))
    return _find_host_folder((state if state.is_absolute() else Path.home() / '.local' / 'state') / 'das')


def _find_host_folder(parent: Path) -> Path:
    """Returns the folder of this host. A cluster links it to the boot, so that a renamed host still finds it."""
    with suppress(OSError):
        # Containers share the boot of their host. Only the first PID namespace has this name.
        if os.readlink('/proc/self/ns/pid') == 'pid:[4026531836]':
            return parent / Path(os.readlink(parent / f'.boot-{_read_boot_id()}')).name
    return parent / quote(socket.gethostname(), safe='')


def _is_private(folder: Path) -> bool:
    try:
        status = folder.stat()
    except OSError:
        return False
    return not hasattr(os, 'getuid') or (status.st_uid == os.getuid() and not status.st_mode & 0o022)


def _select_folder(home: Path) -> Path:
    """Returns the folder of `das join` if its node runs here, otherwise the home itself."""
    joined = _find_host_folder(home / 'hosts')
    for folder in (home, joined):
        # A user who can write to the home can name a false cluster, whose results would run code in this process.
        if folder.exists() and not _is_private(folder):
            hint = 'make it writable only by you (chmod go-w), or choose your own folder with DAS_HOME'
            raise DasError(f'{folder} belongs to another user, or other users can write to it', hint=hint)
    return joined if (joined / 'cluster.json').exists() else home


def _read_home(home: Path, token: str | None) -> Endpoint:
    folder = _select_folder(home)
    return Endpoint(list_home_urls(home), _check_token(token or _read_token(folder)), home, _read_home_ca(folder))


def _read_home_ca(folder: Path) -> str | None:
    try:
        return (folder / 'ca.crt').read_text()
    except OSError:
        return None


def _read_login(token: str | None) -> Endpoint | None:
    file = Path.home() / '.config' / 'das' / 'login.json'
    try:
        login = json.loads(file.read_bytes())
        found = Endpoint(parse_urls(login['urls']), login['token'], ca=login.get('ca'))
    except (FileNotFoundError, NotADirectoryError, PermissionError):
        return None
    except (OSError, ValueError, LookupError, TypeError, AttributeError):
        raise DasError(f'{file} is damaged', hint='run `das login` again, or `das logout`') from None
    if not _is_private(file.parent):
        raise DasError(f'other users can write to {file.parent}', hint=f'run `chmod go-w {file.parent}`')
    is_named = os.environ.get('DAS_TOKEN') or os.environ.get('DAS_TOKEN_FILE')
    return found._replace(token=_check_token(token or (_read_token(None) if is_named else found.token)))


def _check_token(token: str | None) -> str | None:
    # The error of `http.client` for such a header would contain the token.
    if token and not re.fullmatch(r'[ -~]+', token := token.strip()):
        raise ValueError('the token must be one line of ASCII characters')
    return token


def _read_boot_id() -> str | None:
    try:
        return Path('/proc/sys/kernel/random/boot_id').read_text().strip()
    except OSError:
        return None


def _read_token(folder: Path | None) -> str | None:
    if os.environ.get('DAS_TOKEN'):
        return os.environ['DAS_TOKEN']
    named = os.environ.get('DAS_TOKEN_FILE')
    try:
        return Path(named or (folder or _select_folder(_find_home())) / 'token').read_text().strip() or None
    except OSError as error:
        if named:
            raise DasError(f'the file of DAS_TOKEN_FILE cannot be read: {error}') from None
        return None
