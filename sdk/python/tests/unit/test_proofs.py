# @tier fast
"""The process of `das` that keeps the proofs, with a command that only records what it gets."""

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
from das_node._client.jobs import proofs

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
    print(json.dumps(reply, separators=(',', ':')), flush=True)
"""


@unittest.skipUnless(sys.platform == 'linux', 'only Linux runs jobs in place')
class ProofWriter(ClientTest):
    def setUp(self):
        super().setUp()
        self.install_das(COMMAND)
        self.addCleanup(proofs._writers.leave)

    def create_proof(self):
        return proofs.Proof(ENDPOINT, {}, is_session=False)

    def test_the_first_proof_starts_das_which_ends_with_the_program(self):
        first, second = self.create_proof(), self.create_proof()
        words = ['--json', '--url=https://node', 'keep-proofs']
        facts = json.loads(first.headers[proofs.KEY_HEADER])
        self.assertEqual(facts, {'words': words, 'token': 'secret', 'ca': 'the CA', 'leads': True})
        self.assertIs(first._writer, second._writer)
        proofs._writers.leave()
        self.assertEqual(first._writer._process.returncode, 0)

    def test_a_note_of_das_is_a_warning(self):
        with self.assertWarnsRegex(DasWarning, 'a node has left'):
            self.create_proof().bind('j-1')

    def test_a_failure_of_das_is_an_error_and_the_next_proof_starts_it_again(self):
        (self.folder / 'below/broken').touch()
        self.assertRaisesRegex(DasError, 'it is broken', self.create_proof)
        os.remove('broken')
        self.create_proof()

    def test_the_death_of_das_is_a_warning(self):
        proof, shown = self.create_proof(), queue.Queue()
        with mock.patch.object(proofs, 'show_notes', lambda _, notes: shown.put(*notes)):
            proof._writer._process.kill()
            self.assertRegex(shown.get(timeout=PATIENCE), 'jobs of this program are cancelled.*it exited with -9')

    def test_a_das_that_hangs_blocks_neither_the_end_of_a_job_nor_the_exit(self):
        proof = self.create_proof()
        process = proof._writer._process
        process.send_signal(signal.SIGSTOP)
        with mock.patch.object(proofs, 'END_PATIENCE', 0.01):
            proof.remove()
            proofs._writers.leave()
        process.send_signal(signal.SIGCONT)
        proof._writer.leave()
        self.assertEqual(process.returncode, 0)

    def test_without_das_a_job_is_refused_at_once(self):
        os.remove(self.folder / 'das')
        self.assertRaisesRegex(WorkspaceUnavailable, 'needs the command `das`.*sandbox=True', self.create_proof)

    def test_the_child_of_a_fork_leaves_the_proofs_of_its_parent_alone(self):
        proof = self.create_proof()
        if (child := os.fork()) == 0:
            os._exit(0 if proof._writer.failure and not proofs._writers._all else 1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        proof.grant(['text'])
        self.assertIsNone(proof._writer.failure)
