/// <reference types="jest" />
import { type JobSpec, formatPartId } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import {
  type NewScenario,
  type Scenario,
  createJobSpec,
  decodeText,
  encodeText,
  mapRow,
  node1,
  sha256,
} from './scenario.js';

const onlyPart = formatPartId('map', 0, 1, 0);
const mayEndJob = { mayEndJob: true };

/** Creates a job with one item and its own script, as the API does for a node with a free place. */
function submit(s: Scenario, item: string, key: string, change: Partial<JobSpec> = {}) {
  const codeText = `# ${item.length}\n`;
  const lines = `${item}\n`;
  const spec = createJobSpec({ input: { kind: 'blocks' }, code: sha256(codeText), ...change });
  const input = { items: 1, block: { no: 0, from: 0, to: 1, digest: sha256(lines) } };
  const keyed = { owner: 'ann', key, digest: sha256(item) };
  return s.store.createJob({ spec, codeText, ...input, key: keyed, startOn: node1 }, encodeText(lines));
}

export function smallJobRules(given: NewScenario): void {
  describe('small jobs that arrive together', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('each get their own code, items, result and events', async () => {
      const items = ['1', `"${'é'.repeat(3_000)}"`, '"\\u0000"', '44'];
      const created = await Promise.all(items.map((item, at) => submit(s, item, `k${at}`, { name: `\ud800 ${at}` })));
      const jobs = created.map(({ job }) => job.spec.job);
      const commits = await Promise.all(
        jobs.map((job, at) => s.commit(job, onlyPart, { rows: [mapRow(0, 1, `${at}\n`)], more: mayEndJob })),
      );
      expect(commits).toMatchObject(items.map(() => ({ outcome: 'committed', ended: true, whole: true })));
      for (const [at, job] of jobs.entries()) {
        const { raw } = await s.store.readItems({ job, generation: 1, from: 0, to: 1 });
        const script = await s.store.readBlob({ digest: created[at]!.job.spec.code, chunk: 0 });
        const { events } = await s.store.readEvents({ job, after: 0, limit: 10 });
        expect(decodeText(raw)).toBe(`${items[at]}\n`);
        expect(decodeText(script.raw)).toBe(`# ${items[at]!.length}\n`);
        expect(events).toMatchObject(['running', 'succeeded'].map((state) => ({ event: { job, state } })));
        expect(await s.readOutput(job)).toBe(`${at}\n`);
      }
    });

    it('do not suffer from a neighbour with a used key or without its bundle', async () => {
      const lacking = { bundle: { files: 1, bytes: 1 }, code: sha256('missing') };
      const all = [
        submit(s, '1', 'a'),
        submit(s, '1', 'a'),
        submit(s, '2', 'a'),
        submit(s, '3', 'b', lacking),
        submit(s, '4', 'c'),
      ];
      const [first] = (await Promise.allSettled(all)) as [PromiseFulfilledResult<Awaited<(typeof all)[0]>>];
      const job = { spec: { job: first.value.job.spec.job } };
      expect(await Promise.allSettled(all)).toMatchObject([
        { value: { existed: false } },
        { value: { existed: true, job, key: { verdict: 'same' } } },
        { value: { existed: true, job, key: { verdict: 'different' } } },
        { reason: { code: 'CODE_NOT_FOUND' } },
        { value: { existed: false } },
      ]);
      expect((await submit(s, '5', 'b')).existed).toBe(false);
    });

    it('have outcomes with a result only if it is small and complete, and only for their owner', async () => {
      const results = [['1\n'], ['"a', 'b"\n'], [`"${'x'.repeat(3_000)}"\n`], []];
      const created = await Promise.all(results.map((_, at) => submit(s, '1', `k${at}`, { owner: 'ann' })));
      const jobs = created.map(({ job }) => job.spec.job);
      for (const [at, pieces] of results.slice(0, -1).entries())
        await s.commit(jobs[at]!, onlyPart, {
          rows: pieces.map((text, seq) => mapRow(0, 1, text, seq)),
          more: mayEndJob,
        });
      const read = async (owner?: string) => {
        const found = (await s.store.readOutcomes({ jobs: [...jobs, parseJobId('unknown')], owner })).jobs;
        return found.toSorted((one, other) => jobs.indexOf(one.job) - jobs.indexOf(other.job));
      };
      expect(await read('ann')).toEqual([
        { job: jobs[0], state: 'succeeded', result: '1\n' },
        { job: jobs[1], state: 'succeeded' },
        { job: jobs[2], state: 'succeeded' },
        { job: jobs[3], state: 'running' },
      ]);
      expect(await read()).toEqual(await read('ann'));
      expect(await read('bob')).toEqual([]);
    });
  });
}
