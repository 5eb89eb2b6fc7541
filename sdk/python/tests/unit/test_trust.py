# @tier fast
"""Which servers get the token."""

import hashlib
import os
import ssl
import subprocess
from base64 import urlsafe_b64encode
from typing import NamedTuple

from support import ClientTest, Handler

from das_node import NotReachable
from das_node._client.api.connection import Connection
from das_node._client.api.discovery import find_cluster

TOKEN = 'das_abcdefghij_secret'


class Identity(NamedTuple):
    """A certificate that is its own CA, and the token with its pin."""

    key: str
    ca: str
    token: str


def run_openssl(words, data=b''):
    return subprocess.run(['openssl', *words.split()], input=data, capture_output=True, check=True).stdout


def create_identity(name, address='127.0.0.1'):
    options = f'-newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN={name} -addext subjectAltName=IP:{address}'
    text = run_openssl(f'req -x509 {options} -nodes -keyout -')
    digest = hashlib.sha256(run_openssl('pkey -pubout -outform DER', text)).digest()
    key, begin, rest = text.decode().partition('-----BEGIN CERTIFICATE')
    return Identity(key, begin + rest, f'{TOKEN}.{urlsafe_b64encode(digest).decode().rstrip("=")}')


CLUSTER, STRANGER = create_identity('cluster'), create_identity('stranger')
ELSEWHERE = create_identity('elsewhere', '192.0.2.1')


class Trust(ClientTest):
    def visit(self, identity, offered, token):
        """Sends a request to a server that offers a text as its CA. Returns the header that it has received."""

        class Node(Handler):
            def do_GET(self):
                self.reply(self.headers['Authorization'] or offered)

        (self.folder / 'server.pem').write_text(identity.key + identity.ca)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / 'server.pem')
        return Connection(find_cluster(self.serve(Node, context), token)).request('GET', '/').decode()

    def trust(self, identity):
        (self.folder / 'ca.crt').write_text(identity.ca)
        os.environ['DAS_CA_FILE'] = str(self.folder / 'ca.crt')

    def test_a_node_with_the_pinned_ca_gets_the_token(self):
        self.assertEqual(self.visit(CLUSTER, CLUSTER.ca, CLUSTER.token), f'Bearer {TOKEN}')

    def test_another_ca_does_not_match_the_pin(self):
        for offered in (STRANGER.ca, STRANGER.ca + CLUSTER.ca, 'no certificate'):
            with self.subTest(offered), self.assertRaisesRegex(NotReachable, 'is not the one of the token'):
                self.visit(STRANGER, offered, CLUSTER.token)

    def test_a_copy_of_the_pinned_ca_does_not_help_another_server(self):
        for offered in (CLUSTER.ca, CLUSTER.ca + STRANGER.ca):
            with self.subTest(offered), self.assertRaisesRegex(NotReachable, 'not from a CA that this client trusts'):
                self.visit(STRANGER, offered, CLUSTER.token)

    def test_the_pin_takes_precedence_over_the_ca_file(self):
        self.trust(STRANGER)
        with self.assertRaisesRegex(NotReachable, 'is not the one of the token'):
            self.visit(STRANGER, STRANGER.ca, CLUSTER.token)

    def test_without_a_pin_only_the_ca_file_is_trusted(self):
        with self.assertRaisesRegex(NotReachable, 'not from a CA that this client trusts'):
            self.visit(CLUSTER, CLUSTER.ca, TOKEN)
        self.trust(CLUSTER)
        self.assertEqual(self.visit(CLUSTER, '', TOKEN), f'Bearer {TOKEN}')
        with self.assertRaisesRegex(NotReachable, 'not from a CA that this client trusts'):
            self.visit(STRANGER, STRANGER.ca, TOKEN)

    def test_a_certificate_for_another_address_is_refused(self):
        with self.assertRaisesRegex(NotReachable, 'is for another name'):
            self.visit(ELSEWHERE, ELSEWHERE.ca, ELSEWHERE.token)

    def test_a_token_with_a_pin_is_not_used_without_tls(self):
        with self.assertRaisesRegex(NotReachable, 'so it is not sent to http://a'):
            find_cluster('http://a', CLUSTER.token)
