// Scripts whose items return when they have run, and the figures that follow from these times.
import { type JobView, api } from '@das/contracts';
import { parseLines, waitForEnd } from '../support/harness.js';
import type { Rest } from '../support/rest.js';

/* A script loads slowly, so the items that the leader admits during the load would start together. The first try of `params.pauses` pauses. */
const python = (prefix: string, sleep: string): string => `import asyncio, das, time
time.sleep(0.7)
${prefix}def map(item, params):
    start = time.time() * 1000
    if item == params.get('pauses') and '~' not in das.part: raise das.Retry('429', after=2, pause=True)
    ${sleep}(params.get('ms', 0) / 1000)
    return [start, time.time() * 1000, das.attempt]
`;
const javascript = `import das from 'das';
import { setTimeout as sleep } from 'node:timers/promises';
await sleep(700);
export async function map(item, params) {
  const start = Date.now();
  if (item === params.pauses && !das.part.includes('~')) throw new das.Retry('429', { after: 2, pause: true });
  await sleep(params.ms ?? 0);
  return [start, Date.now(), das.attempt];
}
`;
export const scripts = {
  javascript: { language: 'javascript', text: javascript },
  python: { language: 'python', text: python('', 'time.sleep') },
  asyncio: { language: 'python', text: python('async ', 'await asyncio.sleep') },
} as const;

export interface Run {
  readonly start: number;
  readonly end: number;
  readonly attempt: number;
}

export const submit = (rest: Rest, items: number, options: object): Promise<JobView> =>
  rest.submit({ code: scripts.javascript, input: { range: [0, items] }, shareWorkers: true, ...options });

/** Waits for the jobs, and returns the runs of their items in order. */
export async function readRuns(rest: Rest, jobs: readonly JobView[]): Promise<Run[]> {
  const runs: Run[] = [];
  for (const { id } of jobs) {
    const { state, failure } = await waitForEnd(rest, id);
    if (state !== 'succeeded') throw new Error(`job ${id} is ${state}: ${failure?.message}`);
    const lines = parseLines<[number, number, number]>(await rest.results(id));
    runs.push(...lines.map(([start, end, attempt]) => ({ start, end, attempt })));
  }
  return runs;
}

export const countBusiestSecond = (runs: readonly Run[]): number =>
  Math.max(
    ...runs.map((first) => runs.filter(({ start }) => start >= first.start && start < first.start + 1_000).length),
  );

export const countOverlap = (runs: readonly Run[]): number =>
  Math.max(...runs.map((one) => runs.filter(({ start, end }) => start <= one.start && one.start < end).length));

export const readWaiting = async (rest: Rest, job: string): Promise<JobView['waiting']> =>
  (await rest.call(api.getJob, { job })).waiting;
