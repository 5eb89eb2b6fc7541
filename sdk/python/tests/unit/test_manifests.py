# @tier fast
"""The process of `das` that keeps the workspace manifests, with a command that only records what it gets."""

import json
import os
import queue
import signal
import sys
import unittest
from unittest import mock

from support import ClientTest

from das_node import DasError, DasWarning, WorkspaceUnavailable
from das_node._client.api.discovery import Endpoint
from das_node._client.jobs import manifests

PATIENCE = 30
ENDPOINT = Endpoint(['https://node'], 'secret', ca='the CA')
# Its keys are the facts about its start.
COMMAND = f"""#!{sys.executable}
import json, os, sys
ca = open(os.environ['DAS_CA_FILE']).read()
facts = dict(words=sys.argv[1:], token=os.environ['DAS_TOKEN'], ca=ca, leads=os.getsid(0) == os.getpid())
if os.path.exists('broken'):
    sys.exit('it is broken')
for request in map(json.loads, filter(str.strip, sys.stdin)):
    if request['action'] == 'bind':
        print('{{"event":"note","message":"a node has left"}}', file=sys.stderr, flush=True)
    reply = dict(number=request['number'], key=json.dumps(facts))
    if not os.path.exists('old'):
        reply.update(version='0.10.0+1a2b3c4d', staysLocal=False)
    print(json.dumps(reply, separators=(',', ':')), flush=True)
"""


@unittest.skipUnless(sys.platform == 'linux', 'only Linux runs workspace jobs')
class ManifestWriter(ClientTest):
    def setUp(self):
        super().setUp()
        self.install_das(COMMAND)
        self.addCleanup(manifests._writers.leave)

    def create_manifest(self):
        return manifests.Manifest(ENDPOINT, {}, {}, is_session=False)

    def test_the_first_manifest_starts_das_which_ends_with_the_program(self):
        first, second = self.create_manifest(), self.create_manifest()
        words = ['--json', '--url=https://node', 'keep-manifests']
        facts = json.loads(first.headers[manifests.KEY_HEADER])
        self.assertEqual(facts, {'words': words, 'token': 'secret', 'ca': 'the CA', 'leads': True})
        self.assertIs(first._writer, second._writer)
        manifests._writers.leave()
        self.assertEqual(first._writer._process.returncode, 0)

    def test_an_older_das_is_refused_because_it_would_send_all_variables(self):
        (self.folder / 'below/old').touch()
        self.assertRaisesRegex(WorkspaceUnavailable, 'older than this client', self.create_manifest)

    def test_a_note_of_das_is_a_warning(self):
        with self.assertWarnsRegex(DasWarning, 'a node has left'):
            self.create_manifest().bind('j-1')

    def test_a_failure_of_das_is_an_error_and_the_next_manifest_starts_it_again(self):
        (self.folder / 'below/broken').touch()
        self.assertRaisesRegex(DasError, 'it is broken', self.create_manifest)
        os.remove('broken')
        self.create_manifest()

    def test_the_death_of_das_is_a_warning(self):
        manifest, shown = self.create_manifest(), queue.Queue()
        with mock.patch.object(manifests, 'show_note', lambda _, note, annotations: shown.put(note)):
            manifest._writer._process.kill()
            self.assertRegex(shown.get(timeout=PATIENCE), 'jobs of this program are cancelled.*it exited with -9')

    def test_a_das_that_hangs_blocks_neither_the_end_of_a_job_nor_the_exit(self):
        manifest = self.create_manifest()
        process = manifest._writer._process
        process.send_signal(signal.SIGSTOP)
        with mock.patch.object(manifests, 'END_PATIENCE', 0.01):
            manifest.remove()
            manifests._writers.leave()
        process.send_signal(signal.SIGCONT)
        manifest._writer.leave()
        self.assertEqual(process.returncode, 0)

    def test_without_das_a_job_is_refused_at_once(self):
        os.remove(self.folder / 'das')
        self.assertRaisesRegex(WorkspaceUnavailable, 'needs the command `das`.*sandbox=True', self.create_manifest)

    def test_the_child_of_a_fork_leaves_the_manifests_of_its_parent_alone(self):
        manifest = self.create_manifest()
        if (child := os.fork()) == 0:
            os._exit(0 if manifest._writer.failure and not manifests._writers._all else 1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        manifest.grant(['text'])
        self.assertIsNone(manifest._writer.failure)
