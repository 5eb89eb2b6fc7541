"""A break of the network between the client and the cluster. The limits are short, so a few seconds exceed all of them."""

import os
import signal
import socket
import threading
from concurrent import futures
from contextlib import suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer
from urllib.parse import urlsplit

import pytest
from helpers import SHORT_LIMIT, TIMEOUT, create_name, hold, is_held, wait_until

from das_node import Cluster, DasWarning, worker
from das_node._client.api import connection
from das_node._client.pools import launcher


class Link(ThreadingTCPServer):
    """Forwards connections to a node, unless it is broken."""

    daemon_threads = True

    def __init__(self, node):
        super().__init__(('127.0.0.1', 0), Forward)
        self.node, self.is_broken, self.sockets = (node.hostname, node.port), False, []

    def cut(self):
        self.is_broken = True
        for one in self.sockets:
            with suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)


class Forward(BaseRequestHandler):
    def handle(self):
        with socket.create_connection(self.server.node) as node:
            self.server.sockets += [self.request, node]
            if not self.server.is_broken:
                threading.Thread(target=copy, args=(self.request, node), daemon=True).start()
                copy(node, self.request)


def copy(source, target):
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_RDWR)


@pytest.fixture
def link(cluster, monkeypatch):
    monkeypatch.setattr(launcher, 'LEASE_MS', SHORT_LIMIT * 1000)
    monkeypatch.setattr(connection, 'PATIENCE', 0)
    monkeypatch.setattr(connection, 'WARN_AFTER', 0)
    monkeypatch.setattr(connection, 'select_addresses', lambda *args, **kwargs: [])
    with Link(urlsplit(os.environ['DAS_URL'].split(',')[0])) as link:
        threading.Thread(target=link.serve_forever, args=[0.01], daemon=True).start()
        link.cluster = Cluster(f'http://127.0.0.1:{link.server_address[1]}')
        yield link
        link.cluster._close(abort=True)
        link.shutdown()


def test_a_break_that_outlasts_the_lease_loses_no_call_and_doubles_no_result(cluster, link):
    gate = create_name()

    def run(number):
        if number >= 3:
            with worker.lock(gate, ttl=2, wait=5 * TIMEOUT):
                pass
        return number, worker.is_repeat()

    with pytest.warns(DasWarning, match='keeps trying') as warned, worker.lock(gate, ttl=5 * TIMEOUT):
        kept, deleted = (link.cluster.map(run, range(6), ordered=False, max_workers=1) for _ in range(2))
        jobs = [cluster.job(results.job) for results in (kept, deleted)]
        wait_until(lambda: kept.done and deleted.done)
        # The first `submit` asks for the nodes, so it would wait for the end of the break.
        link.cluster.submit(abs, 0).result(TIMEOUT)
        link.cut()
        late = link.cluster.submit(abs, -1)
        assert [job.wait(2 * TIMEOUT).state for job in jobs] == ['cancelled'] * 2
        cluster._connection.request('DELETE', f'/v1/jobs/{jobs[1].id}')
        link.is_broken = False
    for results in map(sorted, (kept, deleted)):
        assert [number for number, _ in results] == [*range(6)]
        assert (results[0], results[3]) == ((0, False), (3, True))
    assert (late.result(TIMEOUT), link.cluster.submit(worker.is_repeat).result(TIMEOUT)) == (1, False)
    assert len([one for one in warned if 'keeps trying' in str(one.message)]) == 1


@pytest.mark.filterwarnings('ignore:no node responds')
def test_a_timeout_ends_the_wait_during_a_break(link):
    name = create_name()
    results = link.cluster.map(hold, [name], timeout=SHORT_LIMIT)
    wait_until(lambda: is_held(name))
    link.cut()
    with pytest.raises(futures.TimeoutError):
        next(results)
    link.cluster.close()


def test_ctrl_c_ends_the_program_during_a_break(cluster, link, start_python):
    name = create_name()
    program = start_python(f"""
        import signal, time
        from das_node import Cluster, worker
        from das_node._client.api import connection
        signal.signal(signal.SIGINT, signal.default_int_handler)
        connection.WARN_AFTER, connection.select_addresses = 0, lambda *args, **kwargs: []
        def hold(name):
            with worker.lock(name):
                time.sleep({TIMEOUT})
        with Cluster('http://127.0.0.1:{link.server_address[1]}') as cluster:
            results = cluster.map(hold, [{name!r}])
            print(results.job, flush=True)
            next(results)
    """)
    job = cluster.job(program.stdout.readline().strip())
    wait_until(lambda: is_held(name))
    link.cut()
    assert any('keeps trying' in line for line in program.stderr)
    program.send_signal(signal.SIGINT)
    assert program.wait(TIMEOUT) == -signal.SIGINT
    job.cancel()
