import { type JobRecord, type OpenPart, type Operation, loadParts, formatPartId } from '@das/contracts';
import { type LoadedJob } from '@das/scheduler';
import { createJobSpec } from '@das/store-core/testing/contract';
import type { ServiceBus } from '@das/messaging';
import { JobLoader } from './job-loader.js';

const pageMax = 10;
const parts = (count: number): OpenPart[] =>
  Array.from({ length: count }, (_, i) => ({
    part: formatPartId('map', i, i + 1, 0),
    kind: 'map',
    from: i,
    to: i + 1,
    tries: 0,
    state: 'pending',
    lastAttempt: 0,
    live: [],
  }));

/** A store in which each job has `open` open parts. */
function storeWith(open: number) {
  const asked: string[] = [];
  const call = async ({ name }: Operation<unknown, unknown>, { after }: { after?: string }) => {
    asked.push(name);
    const all = parts(open);
    const from = all.findIndex(({ part }) => part === after) + 1;
    return { body: { parts: all.slice(from, from + pageMax), more: from + pageMax < open }, raw: new Uint8Array() };
  };
  return { loader: new JobLoader({ request: call } as unknown as ServiceBus), asked };
}

const createJob = (open: number): LoadedJob => {
  const record: JobRecord = {
    spec: createJobSpec(),
    state: 'running',
    generation: 1,
    sealed: true,
    items: 9,
    cut: 9,
    createdAt: 0,
  };
  return { record, counts: { committed: 0, failed: 0, open } };
};

describe('reading jobs for a new leader', () => {
  it('omits an unreadable job, and continues after a page that has no other one', async () => {
    const good = createJob(0);
    const { record, counts } = createJob(0);
    const first = { jobs: [{ record: { ...record, isUnreadable: true }, counts }], more: true };
    const request = async (_: unknown, { after }: { after?: string }) => ({
      body: after === record.spec.job ? { jobs: [good], more: false } : first,
    });
    const loader = new JobLoader({ request } as unknown as ServiceBus);
    expect(await loader.readJobs()).toEqual({ jobs: [], next: record.spec.job });
    expect(await loader.readJobs(record.spec.job)).toEqual({ jobs: [good], next: undefined });
    expect(await loader.readJob(record.spec.job)).toBeUndefined();
    expect(loader.listSkipped()).toMatchObject([{ job: record.spec.job, waiting: { code: 'leader' } }]);
  });

  it.each([
    [0, 0],
    [1, 1],
    [pageMax, 1],
    [3 * pageMax + 1, 4],
  ])('sends one request for each page of open parts: %i parts, %i requests', async (open, requests) => {
    const { loader, asked } = storeWith(open);
    expect(await loader.readParts(createJob(open))).toEqual({ parts: parts(open), fits: [] });
    expect(asked).toEqual(Array(requests).fill(loadParts.name));
  });
});
