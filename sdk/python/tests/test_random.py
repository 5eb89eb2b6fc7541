"""A seeded study has independent samples, and the same ones with any number of workers."""

import random
import time

import numpy as np
import pytest
from helpers import TIMEOUT

from das_node import Cluster, Executor

STUDY = """
import random, sys, time
import numpy as np
random.seed(42)
from das_node import Cluster, worker
import sim
np.random.seed(int(sys.argv[2]))
own, rng = random.Random(42), np.random.default_rng(42)
seeds = np.random.SeedSequence(42)

def create(state):
    def sample(item):
        values = [random.random(), np.random.random(), own.random(), rng.random(), state.rand(), sim.draw()]
        values.append(np.random.default_rng(seeds.spawn(1)[0]).random())
        time.sleep(0.002)
        if item == 7 and sys.argv[1] == '3' and not worker.is_repeat() and worker.attempt == 1:
            import os; os._exit(1)
        return values
    return sample

with Cluster(retries=1) as cluster:
    sample = create(np.random.RandomState(7))
    rows = [row for _ in 'ab' for row in cluster.map(sample, [0] * 30 + list(range(30)), max_workers=int(sys.argv[1]))]
    rows += [cluster.submit(sample, 0).result() for _ in range(5)]
print([len(set(column)) for column in zip(*rows)])
for column in zip(*rows):
    print(hash(column))
"""


def test_a_study_is_valid_and_the_same_with_any_workers_and_after_a_crash(run_python, tmp_path):
    (tmp_path / 'sim.py').write_text('import numpy\nrng = numpy.random.default_rng(1)\ndef draw(): return rng.random()')
    one, three, other = (run_python(STUDY, 'main.py', *words) for words in (('1', '42'), ('3', '42'), ('4', '43')))
    assert one[0] == str([125] * 7)
    assert three == one
    assert [at for at, line in enumerate(other) if line != one[at]] == [2]


def draw(_):
    return np.random.random(), random.random()


def test_a_new_seed_repeats_the_streams_and_the_caller_keeps_its_numbers(cluster):
    def study():
        np.random.seed(5)
        random.seed(5)
        return list(cluster.map(draw, range(2000))), draw(0)

    samples, next_numbers = study()
    assert study() == (samples, next_numbers)
    assert len({number for pair in samples for number in pair}) == 4000
    assert next_numbers == (np.random.RandomState(5).rand(), random.Random(5).random())


def test_a_seed_in_an_initializer_gives_no_equal_samples():
    with Executor(initializer=lambda: (random.seed(1), np.random.seed(1))) as own:
        samples = list(own.map(lambda n: time.sleep(0.005) or draw(n), range(300)))
    assert len({number for pair in samples for number in pair}) == 600


def test_an_argument_has_its_own_numbers_only_in_the_first_call_that_gets_it(cluster):
    def take(rng):
        return rng.random()

    def create():
        return [np.random.default_rng(seed) for seed in range(4)]

    assert list(cluster.map(take, create())) == list(map(take, create()))
    assert len(set(cluster.map(take, [np.random.default_rng(0)] * 4))) == 4


def test_a_call_gets_the_numbers_of_its_own_sequence_of_seeds(cluster):
    children = np.random.SeedSequence(3).spawn(1500)

    def take(index):
        return np.random.default_rng(children[index].spawn(1)[0]).random()

    assert list(cluster.map(take, range(4))) == list(map(take, range(4)))
    assert len(set(cluster.map(lambda seeds: seeds.spawn(1)[0].pool[0], [children[9]] * 4))) == 4


def test_threads_cannot_share_a_seeded_generator_that_a_call_imports():
    def draw_late():
        return __import__('numpy').random.random()

    np.random.seed(1)
    with Cluster(items_per_slot=4) as own, pytest.raises(Exception, match='one seeded random generator'):
        own.submit(draw_late).result(TIMEOUT)


def test_threads_cannot_share_a_seeded_generator():
    np.random.seed(1)
    with Cluster(items_per_slot=4) as own:
        assert own.submit(abs, -1).result(TIMEOUT) == 1
        with pytest.raises(Exception, match='one seeded random generator'):
            own.submit(draw, 0).result(TIMEOUT)
