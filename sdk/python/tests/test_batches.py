"""The keyword `batch_size` of `Cluster.map`."""

import time

import pytest
from helpers import TIMEOUT

from das_node import Cluster, Refused


@pytest.mark.parametrize('sandbox', [False, True])
def test_batches_are_full_and_give_the_outcomes_of_a_loop(cluster, sandbox):
    def add(ones, others):
        return [KeyError(one) if one % 97 == 0 else (one + other, len(ones)) for one, other in zip(ones, others)]

    results = cluster.map(
        add, range(1030), range(1030), batch_size=100, errors='return', sandbox=sandbox, timeout=TIMEOUT
    )
    expected = [KeyError(n) if n % 97 == 0 else (2 * n, 100 if n < 1000 else 30) for n in range(1030)]
    assert list(map(repr, results)) == list(map(repr, expected))
    assert (results.done, results.failed) == (1030, 11)


def test_a_batch_waits_for_a_slow_iterable(cluster):
    def count():
        for n in range(7):
            time.sleep(0.1)
            yield n

    sizes = cluster.map(lambda items: [len(items)] * len(items), count(), batch_size=3, timeout=TIMEOUT)
    assert list(sizes) == [3] * 6 + [1]


@pytest.mark.parametrize(('retries', 'failed'), [(None, range(10, 20)), (1, [13])])
def test_a_batch_that_raises_runs_again_only_with_retries(cluster, tmp_path, retries, failed):
    def save(items):
        with open(tmp_path / 'calls', 'a') as file:
            file.write(f'{len(items)}\n')
        if 13 in items:
            raise ValueError('bad row')

    results = cluster.map(save, range(40), batch_size=10, retries=retries, errors='return', timeout=TIMEOUT)
    assert [type(one) for one in results] == [ValueError if n in failed else type(None) for n in range(40)]
    assert sorted((tmp_path / 'calls').read_text().split()) == ['1'] * 10 * (retries or 0) + ['10'] * 4


def test_a_wrong_use_names_the_next_step(cluster):
    with pytest.raises(TypeError, match='got a batch of 2, but returned a list of 1'):
        list(cluster.map(lambda items: items[1:], range(2), batch_size=2, timeout=TIMEOUT))
    with pytest.raises(ValueError, match='batch_size must be an integer greater than 0'):
        cluster.map(list, range(2), batch_size=0)
    with pytest.raises(Refused, match='2048'):
        list(cluster.map(list, range(2), batch_size=5000, timeout=TIMEOUT))
    with pytest.raises(TypeError, match=r'pass it to Cluster\.map'):
        Cluster(batch_size=2)
