// @tier release
import type { JobView } from '@das/contracts';
import { script, waitForEnd } from '../support/harness.js';
import { type JaegerSpan, jaegerClusterForTests, readTag } from '../support/jaeger-cluster.js';

const { running, readJaegerSpans } = jaegerClusterForTests();

/** Thousands of parts take longer than the default timeout on a busy machine. */
const jobMsMax = 600_000;

async function runJob(submission: object): Promise<JobView> {
  const { id } = await running.node(1).submit(submission);
  return waitForEnd(running.node(1), id, jobMsMax);
}

/** Runs a job in which only the item with the number `slowItem` is slow. People count items from 1. */
async function traceJob(items: number, itemsPerPart: number, slowItem: number) {
  const code = script(`import time\ndef map(n):\n    time.sleep(8 if n == ${slowItem} else 0)\n`);
  const job = await runJob({ code, input: { range: [1, items + 1] }, itemsPerPart, speculativeAttempts: false });
  const spans = await readJaegerSpans(job);
  const root = spans.find(({ operationName }) => operationName === 'job job.py')!;
  const attempts = spans.filter(({ references }) => references[0]?.spanID === root.spanID);
  const hasSlowItem = (span: JaegerSpan): boolean =>
    Number(readTag(span, 'das.items.first')) <= slowItem && slowItem <= Number(readTag(span, 'das.items.last'));
  return {
    attempts,
    // A stall can make other attempts slow too, but it cannot make this one faster than its item.
    slow: attempts.filter((span) => hasSlowItem(span) && span.duration >= 8_000_000),
    total: Number(readTag(root, 'das.parts.total')),
    omitted: Number(readTag(root, 'das.parts.omitted')),
  };
}

it('Jaeger shows all parts of a job with 150 items, including the slow one', async () => {
  const { attempts, slow, omitted } = await traceJob(150, 1, 131);
  expect(slow.map(({ operationName }) => operationName)).toEqual([expect.stringMatching(/^map item 131 on node-\d$/)]);
  expect(new Set(attempts.map((span) => readTag(span, 'das.items.first'))).size).toBe(150);
  expect(omitted).toBe(0);
});

it(
  'Jaeger shows the part with the slow item in a job with 100,000 items, which has too many parts',
  async () => {
    const { attempts, slow, total, omitted } = await traceJob(100_000, 40, 61_803);
    expect(slow).toHaveLength(1);
    expect(total).toBeGreaterThanOrEqual(2_500);
    expect(total - omitted).toBeLessThanOrEqual(2_000);
    expect(attempts.length).toBeLessThanOrEqual(2_000);
  },
  2 * jobMsMax,
);

it(
  'Jaeger gets every span of a trace at the limit of parts',
  async () => {
    const code = script('def map(n):\n    return n\n');
    const job = await runJob({ code, input: { range: [0, 2_000] }, itemsPerPart: 1 });
    const spans = await readJaegerSpans(job);
    expect(new Set(spans.flatMap((span) => readTag(span, 'das.part') ?? [])).size).toBe(2_000);
  },
  2 * jobMsMax,
);
