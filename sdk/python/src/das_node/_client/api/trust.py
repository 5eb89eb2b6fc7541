"""Decides which certificates of nodes the client accepts."""

from __future__ import annotations

import hashlib
import os
import re
import ssl
from base64 import urlsafe_b64encode
from collections.abc import Sequence
from contextlib import closing
from functools import lru_cache
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from urllib.parse import urlsplit

from das_node.errors import DasError, NotReachable

# The certificate of a CA has less than 1 KB. The server is not verified yet, so it gets little memory and time (s).
CA_BYTES_MAX = 16 * 1024
FETCH_TIMEOUT = 10.0

_WRONG_NAME = (
    'is for another name',
    'use the address that the node printed at its start, or add this name with `das up --tls-name NAME`',
)
_FOREIGN = (
    'is not from a CA that this client trusts',
    'run `das login URL` with a token from `das token create`, or set DAS_CA_FILE to a copy of ca.crt',
)
# The keys are the codes of OpenSSL.
_FAULTS = {
    9: ('is not valid yet', 'correct the clock of this machine or of the node; `das doctor` compares them'),
    10: ('has expired', 'check the clock of this machine, and run `das doctor` on the machine of the node'),
    62: _WRONG_NAME,
    64: _WRONG_NAME,
}


@lru_cache(maxsize=8)
def create_context(ca: str | None) -> ssl.SSLContext:
    """Returns a context that trusts only `ca`, or the certificates of the system without it."""
    context = ssl.create_default_context(cadata=ca)
    if ca is not None:
        # A node with a certificate of the user then presents the one of this CA (libs/foundation/platform/src/http/request-http.ts).
        digest = hashlib.sha256(''.join(ca.split()).encode()).hexdigest()
        context.set_alpn_protocols([f'das-ca-{digest[:32]}', 'http/1.1'])
    return context


def explain_certificate(url: str, error: ssl.SSLCertVerificationError) -> NotReachable:
    """Returns an error that says why the certificate of a node was refused, and what helps."""
    reason, hint = _FAULTS.get(error.verify_code, _FOREIGN)
    return NotReachable(f'the certificate of {url} {reason}, so the token was not sent', hint=hint)


def read_ca_file() -> str | None:
    """Returns the certificates in `DAS_CA_FILE`, if it is set. Raises `DasError`."""
    if not (file := os.environ.get('DAS_CA_FILE')):
        return None
    try:
        create_context(ca := Path(file).read_text() or 'empty')
    except (OSError, ValueError, TypeError) as error:
        hint = 'name a copy of ca.crt from the home of the cluster'
        raise DasError(f'the file of DAS_CA_FILE cannot be used: {error}', hint=hint) from None
    return ca


def find_pinned_ca(urls: Sequence[str], pin: str, known: str | None) -> str:
    """Returns the CA with this pin: `known`, or the CA of a node. Sends no secret. Raises `NotReachable`."""
    for url in urls:
        if not url.startswith('https:'):
            message = f'the token belongs to a cluster with TLS, so it is not sent to {url}'
            raise NotReachable(message, hint=f'use {url.replace("http:", "https:", 1)}')
    if known and (ca := _select_pinned(known, pin)):
        return ca
    reasons: list[str] = []
    for url in urls:
        try:
            if ca := _select_pinned(_fetch_ca(url), pin):
                return ca
            reasons.append(f'the CA at {url} is not the one of the token')
        except (OSError, HTTPException) as error:
            reasons.append(f'no node responds at {url} ({error})')
    hint = 'check the address and that the token is complete, or ask for a new one (`das token create`)'
    raise NotReachable(f'{"; ".join(reasons)}; the token was not sent', hint=hint)


def _fetch_ca(url: str) -> str:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    parts = urlsplit(url)
    with closing(HTTPSConnection(parts.netloc, timeout=FETCH_TIMEOUT, context=context)) as http:
        http.request('GET', f'{parts.path}/v1/ca')
        return http.getresponse().read(CA_BYTES_MAX).decode(errors='replace')


def _select_pinned(text: str, pin: str) -> str | None:
    """Returns the first certificate if it has the pin. The server could have appended its own, which must not count."""
    found = re.search(r'-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----', text)
    try:
        [certificate] = _split_der(ssl.PEM_cert_to_DER_cert(found[0] if found else ''))
        fields = _split_der(_split_der(certificate[1])[0][1])
        # The public key follows the version (tag 0xA0), the serial number, the algorithm, the issuer, the times and the subject.
        key = fields[6][0] if fields[0][0][0] == 0xA0 else b''
    except (ValueError, IndexError):
        return None
    is_pinned = urlsafe_b64encode(hashlib.sha256(key).digest()).decode().rstrip('=') == pin
    return ssl.DER_cert_to_PEM_cert(certificate[0]) if is_pinned else None


def _split_der(data: bytes) -> list[tuple[bytes, bytes]]:
    """Returns each element of DER as a whole, and its content. The standard library cannot extract a public key."""
    elements: list[tuple[bytes, bytes]] = []
    while data:
        start = 2 + (data[1] & 0x7F if data[1] & 0x80 else 0)
        end = start + (int.from_bytes(data[2:start], 'big') if data[1] & 0x80 else data[1])
        if data[1] == 0x80 or end > len(data):
            raise ValueError('the length of an element is invalid')
        elements.append((data[:end], data[start:end]))
        data = data[end:]
    return elements
