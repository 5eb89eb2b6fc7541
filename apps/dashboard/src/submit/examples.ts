import { type Draft, defaults } from './draft.js';

/** An example script with a matching input. */
export type Example = Partial<Draft> & Pick<Draft, 'kind' | 'filename' | 'text'> & { readonly name: string };

export const examples: readonly [Example, ...Example[]] = [
  {
    name: 'Estimate π',
    kind: 'python',
    filename: 'pi.py',
    input: 'numbers',
    to: '200',
    text: `"""Estimates π from random points. Each item is the seed of 100,000 points."""
import random


def map(seed):
    rng = random.Random(seed)
    return sum(rng.random() ** 2 + rng.random() ** 2 <= 1 for _ in range(100_000))


def gather(hits):
    counts = list(hits)
    return {"pi": 4 * sum(counts) / (100_000 * len(counts))}
`,
  },
  {
    name: 'Count words',
    kind: 'python',
    filename: 'words.py',
    input: 'lines',
    lines: 'the quick brown fox\njumps over the lazy dog\nthe end',
    text: `"""Counts the words of all lines. The keys are distributed over the nodes."""


def map(line):
    for word in line.lower().split():
        yield word, 1


def reduce(word, counts):
    return sum(counts)
`,
  },
  {
    name: 'Search a grid of parameters',
    kind: 'python',
    filename: 'grid.py',
    text: `"""Creates the items in the script, tries each combination, and returns the best ten."""
import heapq
from itertools import product

PARAMS = {
    "steps": {"type": "integer", "default": 50, "minimum": 1, "title": "Steps per direction"},
}


def split(params):
    steps = params["steps"]
    for x, y in product(range(-steps, steps), repeat=2):
        yield {"x": 5 * x / steps, "y": 5 * y / steps}


def map(point):
    x, y = point["x"], point["y"]
    return {**point, "cost": (x**2 + y - 11) ** 2 + (x + y**2 - 7) ** 2}


def gather(results):
    return heapq.nsmallest(10, results, key=lambda result: result["cost"])
`,
  },
  {
    name: 'Find prime numbers',
    kind: 'javascript',
    filename: 'primes.mjs',
    input: 'numbers',
    to: '5000',
    text: `/** Returns whether a number is prime. */
export function map(n) {
  for (let d = 2; d * d <= n; d += 1) if (n % d === 0) return { n, prime: false };
  return { n, prime: n > 1 };
}
`,
  },
  {
    name: 'Measure texts',
    kind: 'typescript',
    filename: 'texts.ts',
    input: 'lines',
    lines: 'one line\nanother line',
    text: `interface Measured {
  text: string;
  letters: number;
}

export function map(text: string): Measured {
  return { text, letters: text.replace(/\\s/g, '').length };
}
`,
  },
  {
    name: 'Use a program for each line',
    kind: 'command',
    filename: 'job.sh',
    input: 'lines',
    lines: 'first line\nsecond line',
    text: `tr a-z A-Z
`,
  },
];

/** Returns the draft for an example. Fields that the example does not define get their default values. */
export const toDraft = ({ name: _, ...example }: Example): Draft => ({ ...defaults, ...example });

export const firstDraft = toDraft(examples[0]);
