"""Limits and pauses that hold across jobs, and jobs that start later."""

import os
import time
from collections import Counter
from datetime import datetime, timedelta, timezone

import pytest
from helpers import TIMEOUT, create_name, wait_until

from das_node import Cluster, Executor, Fail, Retry, worker


@pytest.fixture
def script(tmp_path):
    (tmp_path / 'now.py').write_text('import time\ndef map(item):\n    return time.time()\n')
    return tmp_path / 'now.py'


def read_job(cluster, id):
    return cluster._connection.call('GET', f'/v1/jobs/{id}')


def test_clusters_with_one_name_share_a_rate_for_all_their_work(cluster, script):
    name, began = create_name(), time.time()
    with Cluster(name=name, rate='2/s') as one, Cluster(name=name, rate='2/s') as other:
        futures = [one.submit(time.time) for _ in range(4)]
        mapped = other.map(lambda _: time.time(), range(4), rate='100/s', timeout=TIMEOUT)
        job = one.run(script, items=range(4))
        starts = sorted([*mapped, *job.results(), *(future.result(TIMEOUT) for future in futures)])
    # A stall can bring starts together, but cannot make one early.
    assert all(start >= began + position / 2 - 0.1 for position, start in enumerate(starts))


def test_the_calls_of_a_tenant_do_not_overlap(cluster):
    def span(_):
        began = time.time()
        time.sleep(0.3)
        return began, time.time()

    with Cluster(name=create_name(), tenant_concurrency=1) as own:
        assert own.submit(abs, -1).result(TIMEOUT) == 1
        with Executor(cluster=own, tenant='acme') as executor:
            futures = [executor.submit(span, n) for n in range(3)]
            mapped = own.map(span, range(3), tenant='acme', timeout=TIMEOUT)
            spans = sorted([*mapped, *(future.result(TIMEOUT) for future in futures)])
    assert all(earlier[1] <= later[0] for earlier, later in zip(spans, spans[1:]))


def test_a_quota_counts_each_call_of_a_large_map(cluster):
    quotas = [{'key': create_name(), 'rate': '10000/s'}]
    [job] = set(cluster.map(lambda _: worker.job, range(600), quotas=quotas, timeout=TIMEOUT))
    wait_until(lambda: read_job(cluster, job)['items']['total'] == 600)


def test_a_call_that_pauses_needs_no_retries_and_fails_after_100_pauses(cluster, tmp_path):
    def ask(path):
        with open(path, 'a') as file:
            file.write('.')
        raise Retry('429', after=0, pause=True)

    error = cluster.submit(ask, str(tmp_path / 'tries')).exception(2 * TIMEOUT)
    assert (type(error), str(error), error.pause) == (Retry, '429', True)
    assert len((tmp_path / 'tries').read_text()) == 101


def test_a_pause_in_a_chunk_holds_its_call_and_repeats_no_other(cluster, tmp_path):
    log, mark = str(tmp_path / 'log'), str(tmp_path / 'mark')

    def call(n):
        with open(log, 'a') as file:
            file.write(f'{n}\n')
        if n == 2999 and not os.path.exists(mark):
            with open(mark, 'w') as file:
                file.write(str(time.time()))
            raise Retry('429', after=2, pause=True)
        return time.time()

    *_, last = cluster.map(call, range(3000), timeout=TIMEOUT)
    assert last >= float((tmp_path / 'mark').read_text()) + 1.9
    assert Counter(map(int, (tmp_path / 'log').read_text().split())) == Counter([*range(3000), 2999])


def test_a_pause_holds_the_other_jobs_of_a_cluster_without_a_rate(cluster, script):
    def pause():
        raise Retry('429', after=3600, pause=True)

    def is_held(job):
        return read_job(cluster, job.id).get('waiting', {}).get('code') == 'quota' or job.state == 'succeeded'

    def try_job():
        job = own.run(script, items=[1])
        wait_until(lambda: is_held(job))
        job.cancel()
        return job.state == 'cancelled'

    own = Cluster(name=create_name())
    try:
        own.submit(pause)
        wait_until(try_job)
    finally:
        own._close(abort=True)


def test_the_caller_gets_fail_at_once_and_retry_after_the_last_try(cluster):
    def throw(kind):
        raise kind(worker.attempt)

    errors = cluster.map(throw, [Fail, Retry], retries=1, errors='return', timeout=TIMEOUT)
    assert [(type(error), str(error)) for error in errors] == [(Fail, '1'), (Retry, '2')]


def test_a_delayed_job_is_not_early_and_its_key_matches_another_delay(cluster, script):
    key, began = create_name(), time.time()
    jobs = [
        cluster.enqueue(script, items=[1], idempotency_key=key, delay=timedelta(seconds=4)),
        cluster.run(script, items=[1], start_at=datetime.fromtimestamp(began + 4, timezone(timedelta(hours=2)))),
    ]
    assert cluster.enqueue(script, items=[1], idempotency_key=key, delay=-1).id == jobs[0].id
    assert all(next(job.wait(TIMEOUT).results()) >= began + 3.9 for job in jobs)


def test_a_script_without_items_can_have_a_tenant(cluster, tmp_path):
    (tmp_path / 'once.py').write_text('def main():\n    return 1\n')
    assert cluster.run(tmp_path / 'once.py', tenant='acme').wait(TIMEOUT).state == 'succeeded'


def test_wrong_times_and_quotas_are_refused(cluster, script):
    with pytest.raises(ValueError, match='start_at needs a time zone'):
        cluster.enqueue(script, items=[1], start_at=datetime(2030, 1, 1))
    with pytest.raises(TypeError, match='pass it to Cluster'):
        cluster.map(abs, [1], delay=1)
    with pytest.raises(TypeError, match='quotas must be a list'):
        cluster.map(abs, [1], quotas={'key': 'stripe'})
