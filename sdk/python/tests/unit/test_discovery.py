# @tier fast
"""Finding a cluster."""

import json
import os
import re
import socket
import sys
from types import SimpleNamespace
from unittest import mock

from support import ClientTest

from das_node import Cluster, DasError, NotReachable
from das_node.connection import Connection
from das_node.discovery import _read_boot_id, find_cluster, select_addresses, start_cluster

NOWHERE = 'http://127.0.0.1:1'


class Discovery(ClientTest):
    def write_state(self, boot, url=NOWHERE, started=''):
        node = {'rest': url, 'state': 'ready', 'process': {'pid': os.getpid(), 'started': started}}
        state = {'state': 'ready', 'machine': {'boot': boot}, 'nodes': [node, {}]}
        (self.home / 'cluster.json').write_text(json.dumps(state))
        (self.home / 'token').write_text('secret\n')

    def install_das(self, script):
        (self.home / 'das').write_text(f'#!/bin/sh\nPATH=/usr/bin:/bin\ncd "{self.home}"\n{script}')
        (self.home / 'das').chmod(0o700)
        os.environ['PATH'] = str(self.home)

    def test_the_nearest_home_counts_unless_variables_are_set(self):
        self.write_state(_read_boot_id())
        self.assertEqual(find_cluster(), ([NOWHERE], 'secret', self.home, None))
        os.environ['DAS_URL'] = 'http://a:1/, http://b:2'
        self.assertEqual(find_cluster(), (['http://a:1', 'http://b:2'], 'secret', None, None))
        self.assertEqual(find_cluster('http://c:3', 'given'), (['http://c:3'], 'given', None, None))

    def test_without_a_cluster_the_error_lists_the_places(self):
        self.write_state('an earlier boot')
        with self.assertRaisesRegex(NotReachable, f'DAS_URL.*{re.escape(str(self.home))}.*das up'):
            Cluster()

    def test_a_start_shows_its_notes_while_it_runs(self):
        self.install_das('echo building >&2; timeout 60 sh -c "until [ -e building ]; do sleep 0.05; done"')
        stderr = SimpleNamespace(write=lambda text: (self.home / text.strip()).touch(), flush=lambda: None)
        with mock.patch.object(sys, 'stderr', stderr):
            self.assertEqual(start_cluster(find_cluster()).home, self.home)

    def test_a_failed_start_reports_the_error_and_the_hint_of_das(self):
        self.install_das('echo error: no Postgres >&2; echo hint: install it >&2; exit 1')
        with self.assertRaisesRegex(NotReachable, r'; error: no Postgres\nhint: install it$'):
            Cluster()

    def test_a_home_that_others_can_write_to_is_refused(self):
        self.home.chmod(0o777)
        os.environ['DAS_HOME'] = str(self.home)
        with self.assertRaisesRegex(DasError, 'other users can write'):
            find_cluster()

    def test_a_damaged_state_counts_as_no_cluster(self):
        for text in ('', '[]', '{"state": "ready"}'):
            with self.subTest(text):
                (self.home / 'cluster.json').write_text(text)
                self.assertEqual(find_cluster().urls, [])

    def test_the_nodes_of_a_killed_cluster_do_not_count(self):
        self.write_state(_read_boot_id(), started='1')
        self.assertEqual(find_cluster().urls, [])

    def test_no_error_shows_the_token(self):
        self.assertEqual(find_cluster(NOWHERE, 'secret\n').token, 'secret')
        with self.assertRaisesRegex(ValueError, r'^the token must be one line of ASCII characters$'):
            Cluster(NOWHERE, token='secret\nsecret')

    def test_the_ports_of_a_stopped_cluster_get_no_request(self):
        with socket.create_server(('127.0.0.1', 0)) as stranger:
            self.write_state(_read_boot_id(), f'http://127.0.0.1:{stranger.getsockname()[1]}')
            connection = Connection(find_cluster())
            (self.home / 'cluster.json').unlink()
            self.assertRaises(NotReachable, connection.list_nodes)
            stranger.setblocking(False)
            self.assertRaises(BlockingIOError, stranger.accept)

    def test_the_token_goes_neither_out_of_tls_nor_to_the_loopback_ports_of_another_machine(self):
        announced = ['http://127.0.0.1:1', 'http://[::1]:2', 'http://b:3', 'https://c']
        self.assertEqual(select_addresses(['http://localhost:1'], announced), announced[:2])
        self.assertEqual(select_addresses(['http://localhost:9', 'http://a:1'], announced), [])
        self.assertEqual(select_addresses(['https://a'], announced), [])
        self.assertEqual(select_addresses(['https://a'], announced, has_ca=True), ['https://c'])
        self.assertEqual(select_addresses(['https://c:2'], announced), ['https://c'])
