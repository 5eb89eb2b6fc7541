# @tier fast
"""Finding a cluster."""

import json
import os
import socket
import subprocess
import sys
from types import SimpleNamespace
from unittest import mock

from support import ClientTest, Handler

from das_node import Cluster, NotReachable
from das_node._client.api.connection import Connection, retry_while
from das_node._client.api.discovery import find_cluster, select_addresses

NOWHERE = 'http://127.0.0.1:1'


class Node(Handler):
    def do_GET(self):
        self.reply('{"nodes": []}')


class Discovery(ClientTest):
    def install_das(self, script='cat answer'):
        text = f'#!/bin/sh\nPATH=/usr/bin:/bin\ncd "{self.home}"\necho "$* $DAS_TOKEN" >>calls\n{script}'
        (self.home / 'das').write_text(text)
        (self.home / 'das').chmod(0o700)
        os.environ['PATH'] = str(self.home)

    def start_node(self, url=NOWHERE):
        """Returns a process that `das` names as the node with this address."""
        node = subprocess.Popen(['/bin/cat'], stdin=subprocess.PIPE)
        self.addCleanup(node.communicate)
        answer = {'urls': [url], 'token': 'secret', 'home': str(self.home), 'processes': {url: node.pid}}
        (self.home / 'answer').write_text(json.dumps(answer))
        return node

    def list_calls(self):
        return (self.home / 'calls').read_text().splitlines()

    def test_das_is_asked_once_while_its_nodes_run(self):
        self.install_das()
        node = self.start_node()
        for _ in range(2):
            self.assertEqual(find_cluster()[:3], ([NOWHERE], 'secret', self.home))
        self.assertEqual(self.list_calls(), ['env --for-client '])
        node.kill()
        node.wait()
        find_cluster()
        self.assertEqual(len(self.list_calls()), 2)

    def test_das_is_asked_only_for_what_is_not_given(self):
        self.install_das()
        self.start_node()
        os.environ['DAS_URL'] = 'http://a:1/, http://b:2'
        self.assertEqual(find_cluster(token='given')[:3], (['http://a:1', 'http://b:2'], 'given', None))
        find_cluster()
        find_cluster('https://c', 'given')
        expected = ['env --for-client --url=http://a:1,http://b:2 ', 'env --for-client --url=https://c given']
        self.assertEqual(self.list_calls(), expected)

    def test_the_address_that_das_env_has_printed_means_the_local_cluster(self):
        self.install_das()
        self.start_node()
        os.environ.update(DAS_URL='http://127.0.0.1:2', DAS_LOCAL_URL='http://127.0.0.1:2', DAS_TOKEN='secret')
        self.assertEqual(find_cluster()[:3], ([NOWHERE], 'secret', self.home))
        os.environ['DAS_URL'] = 'http://127.0.0.1:3'
        self.assertEqual(find_cluster()[:3], (['http://127.0.0.1:3'], 'secret', None))

    def test_das_learns_that_the_token_belongs_to_the_local_cluster(self):
        self.install_das('echo "$DAS_URL" >url; cat answer')
        self.start_node()
        os.environ.update(DAS_URL='http://127.0.0.1:2', DAS_LOCAL_URL='http://127.0.0.1:2', DAS_TOKEN='secret')
        find_cluster()
        self.assertEqual((self.home / 'url').read_text(), 'http://127.0.0.1:2\n')

    def test_without_das_the_error_names_both_remedies(self):
        with self.assertRaisesRegex(NotReachable, '(?s)DAS_URL.*`das` on the PATH'):
            Cluster()

    def test_a_start_shows_its_notes_while_it_runs(self):
        self.start_node()
        self.install_das(
            'echo building >&2; timeout 60 sh -c "until [ -e building ]; do sleep 0.05; done" && cat answer'
        )
        stderr = SimpleNamespace(write=lambda text: (self.home / text.strip()).touch(), flush=lambda: None)
        with mock.patch.object(sys, 'stderr', stderr):
            self.assertEqual(find_cluster().home, self.home)

    def test_a_failed_start_reports_the_error_and_the_hint_of_das(self):
        self.install_das('echo error: no Postgres >&2; echo hint: install it >&2; exit 1')
        with self.assertRaisesRegex(NotReachable, r'found: no Postgres\nhint: install it$'):
            Cluster()

    def test_the_output_of_another_program_is_refused(self):
        for text in ('', '[]', '{"urls": []}'):
            self.install_das(f"echo '{text}'")
            with self.subTest(text), self.assertRaisesRegex(NotReachable, 'has printed no addresses'):
                find_cluster()

    def test_no_error_shows_the_token(self):
        self.assertEqual(find_cluster(NOWHERE, 'secret\n').token, 'secret')
        with self.assertRaisesRegex(ValueError, r'^the token must be one line of ASCII characters$'):
            Cluster(NOWHERE, token='secret\nsecret')

    def test_the_port_of_a_stopped_node_gets_no_request(self):
        self.install_das()
        with socket.create_server(('127.0.0.1', 0)) as stranger:
            node = self.start_node(f'http://127.0.0.1:{stranger.getsockname()[1]}')
            connection = Connection(find_cluster())
            node.kill()
            node.wait()
            self.assertRaises(NotReachable, connection.list_nodes)
            stranger.setblocking(False)
            self.assertRaises(BlockingIOError, stranger.accept)

    def test_a_node_that_has_restarted_is_found_again(self):
        self.install_das()
        url = self.serve(Node)
        node = self.start_node(url)
        connection = Connection(find_cluster())
        node.kill()
        node.wait()
        self.start_node(url)
        self.assertEqual(connection.list_nodes(), [])

    def test_a_request_waits_for_das_up_if_das_starts_no_cluster(self):
        self.install_das('if test -e down; then rm down; echo no cluster >&2; exit 1; fi; cat answer')
        url = self.serve(Node)
        node = self.start_node(url)
        connection = Connection(find_cluster())
        connection.list_nodes()
        node.kill()
        node.wait()
        self.start_node(url)
        (self.home / 'down').touch()
        self.assertEqual(connection.list_nodes(), [])

    def test_a_stream_finds_a_restarted_node_and_starts_no_cluster(self):
        self.install_das()
        url = self.serve(Node)
        node = self.start_node(url)
        connection = Connection(find_cluster())
        connection.list_nodes()
        node.kill()
        node.wait()
        self.start_node(url)
        with retry_while(lambda: connection.breaks < 3):
            connection.repeat(connection._check_owner, may_start=False)
        self.assertEqual(self.list_calls()[1:], [f'env --for-client --home={self.home} --if-running secret'])

    def test_the_token_goes_neither_out_of_tls_nor_to_the_loopback_ports_of_another_machine(self):
        announced = ['http://127.0.0.1:1', 'http://[::1]:2', 'http://b:3', 'https://c']
        self.assertEqual(select_addresses(['http://localhost:1'], announced), announced[:2])
        self.assertEqual(select_addresses(['http://localhost:9', 'http://a:1'], announced), [])
        self.assertEqual(select_addresses(['https://a'], announced), [])
        self.assertEqual(select_addresses(['https://a'], announced, has_ca=True), ['https://c'])
        self.assertEqual(select_addresses(['https://c:2'], announced), ['https://c'])
