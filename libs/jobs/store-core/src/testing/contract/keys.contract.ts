/// <reference types="jest" />
import type { JobSpec } from '@das/contracts';
import { append, createBlock } from './blocks.js';
import { type NewScenario, type Scenario, none, sha256, createJobSpec } from './scenario.js';

const codeText = 'def map(item): return item\n';
const body = sha256('a body');
const upload = () => createJobSpec({ input: { kind: 'blocks' } });

/** Creates a job with a key, as the API does. */
const submit = (s: Scenario, spec: JobSpec, digest?: string, key = 'k', owner = 'cluster', store = s.store) =>
  store.createJob({ spec, codeText, key: { owner, key, digest } }, none);

export function keyRules(given: NewScenario): void {
  describe('idempotency keys', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('return the existing job for the same body, reject another body, and are separate for each owner', async () => {
      const first = createJobSpec();
      const again = createJobSpec();
      expect(await submit(s, first, body)).toMatchObject({ existed: false, job: { spec: { job: first.job } } });
      const same = await submit(s, again, body);
      expect(same).toMatchObject({ existed: true, job: { spec: { job: first.job } }, key: { verdict: 'same' } });
      const other = await submit(s, createJobSpec(), sha256('another'));
      expect(other).toMatchObject({ existed: true, job: { spec: { job: first.job } }, key: { verdict: 'different' } });
      expect((await submit(s, createJobSpec(), sha256('another'), 'k', 'another-owner')).existed).toBe(false);
      expect((await submit(s, createJobSpec(), sha256('another'), 'another-key')).existed).toBe(false);
      expect(await s.store.getJob({ job: again.job })).toEqual({});
      expect(await s.drainEvents()).toEqual(['running 1', 'running 1', 'running 1']);
    });

    it('belong to their tenant, also under concurrent submissions, and after the job of the first one is deleted', async () => {
      const submitFor = async (tenant: string | undefined, store = s.store) =>
        (await submit(s, createJobSpec({ options: { tenant } }), body, 'k', 'cluster', store)).job.spec.job;
      const first = await submitFor('a');
      const tenants = ['a', 'b', undefined, 'c'];
      const submitAll = (store = s.store) => Promise.all(tenants.map((tenant) => submitFor(tenant, store)));
      const [jobs, concurrent] = await Promise.all([submitAll(), submitAll(s.other)]);
      expect({ first: jobs[0], distinct: new Set(jobs).size, concurrent }).toEqual({
        first,
        distinct: 4,
        concurrent: jobs,
      });
      await s.store.cancelJob({ job: first, reason: 'enough' });
      await s.store.deleteJob({ job: first });
      expect(await submitFor('b')).toBe(jobs[1]);
      const [again, ...others] = await submitAll();
      expect({ isNew: !jobs.includes(again!), others }).toEqual({ isNew: true, others: jobs.slice(1) });
    });

    it('recognize a creation whose reply was lost', async () => {
      const spec = createJobSpec();
      await submit(s, spec, body);
      const again = await submit(s, spec, body);
      expect(again).toMatchObject({ existed: true, job: { spec: { job: spec.job } } });
      expect(again.key).toBeUndefined();
    });

    it('recognize a repeated creation of an upload while its input arrives', async () => {
      const first = upload();
      await submit(s, first);
      for (const store of [s.store, s.other]) {
        const again = await submit(s, first, undefined, 'k', 'cluster', store);
        expect(again).toMatchObject({ existed: true, job: { spec: { job: first.job }, state: 'submitted' } });
        expect(again.key).toBeUndefined();
      }
      expect((await submit(s, upload())).key).toEqual({ verdict: 'uploading' });
      expect((await append(s, first.job, createBlock(0, 0, 3))).outcome).toBe('stored');
    });

    it('return the existing job for the same body, even if the job was cancelled', async () => {
      const spec = createJobSpec();
      await submit(s, spec, body);
      await s.store.cancelJob({ job: spec.job, reason: 'enough' });
      expect(await submit(s, createJobSpec(), body)).toMatchObject({
        job: { state: 'cancelled' },
        key: { verdict: 'same' },
      });
    });

    it('delay other submissions until the upload is sealed, and then compare the bodies', async () => {
      const first = upload();
      await submit(s, first);
      for (const digest of [undefined, body])
        expect((await submit(s, upload(), digest)).key).toEqual({ verdict: 'uploading' });
      await append(s, first.job, createBlock(0, 0, 3));
      await s.store.sealJob({ job: first.job, generation: 1, items: 3, digest: body });
      expect((await submit(s, upload(), body)).key).toEqual({ verdict: 'same', digest: body });
      expect((await submit(s, upload())).key).toEqual({ verdict: 'unknown', digest: body });
      expect((await submit(s, upload(), sha256('another'))).key?.verdict).toBe('different');
    });

    it('are free after their upload was interrupted or cancelled', async () => {
      const broken = upload();
      const cancelled = upload();
      const third = upload();
      await submit(s, broken);
      await s.store.abandonJob({ job: broken.job, reason: 'the client went away' });
      expect((await submit(s, cancelled)).existed).toBe(false);
      await s.store.cancelJob({ job: cancelled.job, reason: 'enough' });
      expect((await submit(s, third, body)).existed).toBe(false);
    });

    it('create one job for many concurrent submissions to two instances', async () => {
      for (let round = 0; round < 5; round++) {
        const asked = await Promise.all(
          [s.store, s.other, s.store, s.other].map((store) =>
            submit(s, createJobSpec(), body, `race-${round}`, 'cluster', store),
          ),
        );
        expect(new Set(asked.map(({ job }) => job.spec.job)).size).toBe(1);
        expect(asked.filter(({ existed }) => !existed)).toHaveLength(1);
        expect(asked.filter(({ key }) => key?.verdict === 'same')).toHaveLength(3);
      }
      expect((await s.store.listJobs({ limit: 100 })).jobs).toHaveLength(5);
    });
  });
}
