# @tier fast
"""The results of `map`, from a node whose calls end in reverse order."""

import json
import pickle
from operator import neg, truediv
from queue import SimpleQueue

from support import ClientTest, Handler

from das_node import Cluster, SessionLost, WorkerCrashed
from das_node._client.jobs.sandbox import PYTHON
from das_node._transfer import wire

TIMEOUT = 30


def run_item(number, text):
    (function, *_), (args, kwargs) = (wire.decode(part, None) for part in text.split()[:2])
    try:
        return {'item': number, 'value': wire.encode_inline(pickle.dumps(function(*args, **kwargs)))}
    except ZeroDivisionError as error:
        return {'item': number, 'error': {'code': 'WORKER_CRASHED', 'message': str(error)}}


class Map(ClientTest):
    def connect(self, arrange=reversed):
        """Returns a cluster for one `map`. `arrange` turns the outcomes into the lines that the node sends."""
        batches = SimpleQueue()

        class Node(Handler):
            def do_GET(self):
                if '/results' not in self.path:
                    return self.reply(json.dumps({'nodes': [{'state': 'alive', 'slots': 1, 'python': PYTHON}]}))
                self.send_response(200)
                self.end_headers()
                while lines := batches.get():
                    self.wfile.write(''.join(f'{json.dumps(line)}\n' for line in lines).encode())

            def do_POST(self):
                body = self.rfile.read(int(self.headers['Content-Length']))
                if '/items' in self.path:
                    items = map(json.loads, body.splitlines())
                    batches.put(list(arrange([run_item(*item) for item in enumerate(items)])))
                elif self.path != '/v1/jobs':
                    batches.put(None)
                self.reply('{"id": "j-1"}')

        cluster = Cluster(self.serve(Node), token='secret', sandbox=True, modules=())
        self.addCleanup(cluster.close)
        return cluster

    def test_results_have_the_order_of_the_input(self):
        self.assertEqual(list(self.connect().map(neg, [1, 2, 3], timeout=TIMEOUT)), [-1, -2, -3])

    def test_unordered_results_have_the_order_of_their_arrival(self):
        self.assertEqual(list(self.connect().map(neg, [1, 2, 3], ordered=False, timeout=TIMEOUT)), [-3, -2, -1])

    def test_an_outcome_that_arrives_twice_counts_once(self):
        cluster = self.connect(lambda outcomes: outcomes[:1] + outcomes)
        self.assertEqual(list(cluster.map(neg, [1, 2], ordered=False, timeout=TIMEOUT)), [-1, -2])

    def test_a_failure_is_raised_after_the_earlier_results(self):
        results = self.connect().map(truediv, [1, 1, 1], [1, 0, 2], timeout=TIMEOUT)
        self.assertEqual(next(results), 1)
        self.assertRaises(WorkerCrashed, next, results)

    def test_an_error_of_the_input_is_raised_after_the_earlier_results(self):
        results = self.connect().map(neg, map(int, ['1', 'two', '3']), timeout=TIMEOUT)
        self.assertEqual(next(results), -1)
        self.assertRaises(ValueError, next, results)

    def test_a_job_that_ends_early_does_not_end_the_results_silently(self):
        cluster = self.connect(lambda outcomes: [outcomes[0], {'end': {'state': 'cancelled'}}])
        results = cluster.map(neg, [1, 2], timeout=TIMEOUT)
        self.assertEqual(next(results), -1)
        self.assertRaises(SessionLost, next, results)
