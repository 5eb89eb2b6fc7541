import type { Rng } from '@das/kernel';

/**
 * `map`: a job that only runs `map` over a range of integers. `steps`: a job that also runs the steps `split` and `gather`, on the contact
 * node.
 */
export type Shape = 'map' | 'steps';

/** A job with a known result. */
export interface ExpectedJob {
  readonly shape: Shape;
  readonly items: number;
  readonly submission: object;
  readonly expected: string;
}

/**
 * Duration of an item (s). Items wait instead of computing, so the duration of a job depends on the number of slots and not on the cores of
 * the machine.
 */
const itemSeconds = 0.05;
/** `split` produces items this many times as fast as the slots process them. With 2, `split` runs during the first half of the job. */
const splitLead = 2;
const splitBlock = 100;
/** One job in three has the shape `steps`. */
const stepsEvery = 3;

export const drawShape = (rng: Rng): Shape => (Math.floor(rng() * stepsEvery) === 0 ? 'steps' : 'map');

/** Returns a job that takes `seconds` seconds on a cluster with `slots` slots. */
export function createExpectedJob(shape: Shape, seconds: number, slots: number): ExpectedJob {
  const items = Math.max(1, Math.round((seconds * slots) / itemSeconds));
  const numbers = Array.from({ length: items }, (_, n) => n);
  const formatResults = (order: readonly number[]): string =>
    order.map((n) => `${JSON.stringify({ n, square: n * n })}\n`).join('');
  if (shape === 'map')
    return {
      shape,
      items,
      submission: { code: createCode([]), input: { range: [0, items] } },
      expected: formatResults(numbers),
    };
  const perBlock = (splitBlock * itemSeconds) / slots / splitLead;
  const params = { items, block: splitBlock, pause: perBlock };
  return { shape, items, submission: { code: createCode(steps), params }, expected: formatResults(numbers.reverse()) };
}

const steps = [
  'def split(params):',
  '    for n in range(params["items"]):',
  '        if n % params["block"] == 0:',
  '            time.sleep(params["pause"])',
  '        yield n',
  'def gather(results):',
  '    return sorted(results, key=lambda result: -result["n"])',
];

function createCode(more: readonly string[]): object {
  const map = ['import time', 'def map(n):', `    time.sleep(${itemSeconds})`, '    return {"n": n, "square": n * n}'];
  return { language: 'python', filename: 'reliability.py', text: `${[...map, ...more].join('\n')}\n` };
}
