# @tier fast
"""Digests of functions and values, compared among processes."""

import subprocess
import sys
import unittest
from pathlib import Path

import das_node

# All of these values differ from each other.
PROGRAM = """
import collections, enum, functools, random, re, typing
from dataclasses import dataclass, field
from das_node._transfer.fingerprints import Fingerprints

@dataclass
class Point:
    x: int
    tags: set = field(default_factory=lambda: set('abcdef'))
class Color(enum.Enum):
    RED, GREEN, BLUE = 1, 2, 3
class Box(typing.Generic[typing.TypeVar('T')]):
    size = property(lambda self: limit)
    area = functools.cached_property(lambda self: 1)
class Node:
    def __init__(self, name): self.name, self.others = name, set()
Pair = collections.namedtuple('Pair', 'a b')
def add(n): return lambda x: x + n
@functools.cache
def count(n): return n and count(n - 1) + (n in {'a', 'b', 'c'})
@functools.cache
def get_limit(): return limit

limit, nodes = 1, [Node(name) for name in 'abcd']
for node in nodes: node.others.update(nodes)
values = [
    1, 1.0, True, '1', b'1', [1], (1,), {1}, {1: 1}, [[1], 2], [[1, 2]], bytearray(1), bytearray(2),
    Point(1), Point(2), set(Color), Color.RED, Box(), Pair(1, 2), nodes[0], nodes[1], re.compile('a'), re.compile('b'),
    [add(1), add(2)], [add(2), add(1)], count, random.random, random.choice, functools.partial(add, 1), abs,
    functools.singledispatch(lambda x: 1), functools.singledispatch(lambda x: 2),
    lambda x=1: x, lambda x=2: x, collections.OrderedDict(a=1), collections.OrderedDict(a=2), collections.deque([1]),
    eval('lambda: n', {'n': 1}), eval('lambda: n', {'n': 2}), get_limit,
]
for value in values: print(Fingerprints().compute(value).hex())
limit = 2
for value in (Box(), get_limit): print(Fingerprints().compute(value).hex())
"""


def compute_all(seed):
    env = {'PYTHONHASHSEED': str(seed), 'PYTHONPATH': str(Path(das_node.__file__).parents[1])}
    return subprocess.check_output([sys.executable, '-B', '-c', '\n' * seed + PROGRAM], env=env).split()


class Fingerprints(unittest.TestCase):
    def test_digests_differ_among_values_but_not_among_processes(self):
        digests = compute_all(1)
        self.assertEqual(len(set(digests)), len(digests))
        self.assertEqual(compute_all(2), digests)
