"""Finds the addresses and the token of a cluster. The command `das` does all that needs a home or a login."""

from __future__ import annotations

import os
import re
import select
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from das_node.errors import DasError, NotReachable

from .das_command import Credentials, ask_das
from .trust import find_pinned_ca, read_ca_file

PINNED_TOKEN = re.compile(r'(das_[\w-]+)\.([\w-]+)')


class Process:
    """A process of this user. On Linux 5.3 and newer, a later process with the same ID is not mistaken for it."""

    def __init__(self, pid: int) -> None:
        self._pid = pid
        self._handle: int | None = None
        if sys.platform == 'linux':
            # An interpreter that was built for older kernels lacks the function.
            with suppress(OSError, AttributeError):
                self._handle = os.pidfd_open(pid)

    def __del__(self, close: Callable[[int], None] = os.close) -> None:
        # A `finalize` would close the handle at exit, while the last calls still need it.
        if self._handle is not None:
            close(self._handle)

    def is_running(self) -> bool:
        if self._handle is not None:
            poll = select.poll()
            poll.register(self._handle, select.POLLIN)
            return not poll.poll(0)
        try:
            os.kill(self._pid, 0)
        except OSError:
            return False
        return True


class Endpoint(NamedTuple):
    """Where a cluster is. `ca` is PEM. `own_nodes` are the names of the user's nodes on this machine.

    If the cluster runs on this machine, `home` is its folder, and `processes` has its nodes by their addresses.
    """

    urls: list[str]
    token: str | None
    home: Path | None = None
    ca: str | None = None
    own_nodes: Sequence[str] = ()
    processes: Mapping[str, Process] = {}

    def __repr__(self) -> str:
        return f'Endpoint({self.urls})'

    def is_running(self, url: str) -> bool:
        """Returns whether the process that had this address on this machine still runs."""
        return url in self.processes and self.processes[url].is_running()

    def are_all_running(self) -> bool:
        return all(map(self.is_running, self.urls))


# The latest local cluster, by the folder and the variables with which it was found. `das` needs 0.2 s for each answer.
_latest: dict[object, Endpoint] = {}


def find_cluster(url: str | Sequence[str] | None = None, token: str | None = None) -> Endpoint:
    """Returns the given cluster, the one of `DAS_URL`, or the one that `das` uses. Raises `NotReachable`."""
    given, token = url or _read_url(), _check_token(token or _read_token())
    if not given:
        return _find_default(token)
    urls = parse_urls(given)
    has_ca = os.environ.get('DAS_CA_FILE') or PINNED_TOKEN.fullmatch(token or '')
    lacks_ca = not has_ca and any(url.startswith('https:') for url in urls)
    known = ask_das([f'--url={",".join(urls)}'], token) if lacks_ca or not token else None
    return _to_endpoint(known) if known else _add_trust(Endpoint(urls, token))


def start_cluster(endpoint: Endpoint) -> Endpoint:
    """Returns the current nodes of a local cluster, and restarts it after an idle stop. Raises `NotReachable`."""
    return _ask([f'--home={endpoint.home}'], endpoint.token)


def refresh_nodes(endpoint: Endpoint) -> Endpoint:
    """Like `start_cluster`, but returns `endpoint` if the cluster does not run."""
    try:
        return _ask([f'--home={endpoint.home}', '--if-running'], endpoint.token)
    except NotReachable:
        return endpoint


def connect_hosts(endpoint: Endpoint, hosts: str | Sequence[str]) -> dict[str, int | None] | None:
    """Waits until each host is ready or has failed, and returns the option `hosts` of a job. Raises `DasError`."""
    entries = [hosts] if isinstance(hosts, str) else list(hosts)
    if not entries:
        return None
    if endpoint.home is None:
        raise DasError('only the cluster of this machine can reach hosts over SSH', hint='omit hosts=, or url=')
    flags = [f'--home={endpoint.home}', *(f'--sshlogin={entry}' for entry in entries)]
    return (ask_das(flags, endpoint.token) or {}).get('hosts')


def _find_default(token: str | None) -> Endpoint:
    key = (os.getcwd(), token, frozenset(os.environ.items()))
    found = _latest.get(key)
    if found is None or not found.are_all_running():
        found = _ask([], token)
        _latest.clear()
        _latest[key] = found
    # A connection adds the addresses that it learns.
    return found._replace(urls=list(found.urls))


def _ask(flags: list[str], token: str | None) -> Endpoint:
    known = ask_das(flags, token)
    if known is None:
        hint = 'put `das` on the PATH, or pass url= and token='
        raise NotReachable('no cluster found: DAS_URL is not set, and the command `das` is missing', hint=hint)
    return _to_endpoint(known)


def _to_endpoint(known: Credentials) -> Endpoint:
    home = Path(known['home']) if 'home' in known else None
    processes = {url: Process(pid) for url, pid in known.get('processes', {}).items()}
    token = _check_token(known.get('token'))
    return Endpoint(known['urls'], token, home, known.get('ca'), known.get('ownNodes', ()), processes)


def _add_trust(endpoint: Endpoint) -> Endpoint:
    """The pin of a token takes precedence over `DAS_CA_FILE`."""
    ca, pinned = read_ca_file(), PINNED_TOKEN.fullmatch(endpoint.token or '')
    if pinned is None:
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


def _check_token(token: str | None) -> str | None:
    # The error of `http.client` for such a header would contain the token.
    if token and not re.fullmatch(r'[ -~]+', token := token.strip()):
        raise ValueError('the token must be one line of ASCII characters')
    return token


def _read_url() -> str | None:
    """`das env` repeats the address of the local cluster in `DAS_LOCAL_URL`. `das` finds that cluster, and can start it."""
    url = os.environ.get('DAS_URL')
    return None if url == os.environ.get('DAS_LOCAL_URL') else url


def _read_token() -> str | None:
    token, file = os.environ.get('DAS_TOKEN'), os.environ.get('DAS_TOKEN_FILE')
    try:
        return token or (Path(file).read_text().strip() if file else None) or None
    except OSError as error:
        raise DasError(f'the file of DAS_TOKEN_FILE cannot be read: {error}') from None
