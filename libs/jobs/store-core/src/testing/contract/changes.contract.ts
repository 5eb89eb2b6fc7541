/// <reference types="jest" />
import type { JobChanges } from '@das/contracts';
import { type NewScenario, createJobSpec } from './scenario.js';

export function changeRules(given: NewScenario): void {
  describe('a change of options', () => {
    async function start() {
      const s = await given();
      const job = await s.create(createJobSpec({ options: { concurrency: 4, rate: '1/h' } }));
      await s.drainEvents();
      return { s, job, change: (changes: JobChanges) => s.store.changeJob({ job, changes }) };
    }

    it('is stored with one event, even if the request is repeated', async () => {
      const { s, job, change } = await start();
      const changes = { priority: 200, rate: null, deadlineMs: 60_000 };
      expect((await change(changes)).outcome).toBe('changed');
      expect((await change(changes)).outcome).toBe('same');
      const { spec, ageMs } = (await s.other.getJob({ job })).job!;
      expect(spec).toMatchObject({ revision: 1, options: { priority: 200, concurrency: 4, deadlineMs: 60_000 } });
      expect('rate' in spec.options).toBe(false);
      expect(typeof ageMs).toBe('number');
      expect(await s.drainEvents()).toEqual(['note']);
    });

    it('keeps a simultaneous change of another option', async () => {
      const { s, job, change } = await start();
      await Promise.all([change({ priority: 7 }), s.other.changeJob({ job, changes: { tolerate: '5%' } })]);
      const { spec } = (await s.store.getJob({ job })).job!;
      expect(spec).toMatchObject({ revision: 2, options: { priority: 7, tolerate: '5%' } });
    });

    it('pauses without changing the concurrency, until the next concurrency arrives', async () => {
      const { s, change } = await start();
      await change({ concurrency: 0, priority: 7 });
      expect((await s.store.listJobRows({ limit: 1, groups: [], running: [] })).rows).toMatchObject([{ paused: true }]);
      const { spec } = (await change({ priority: null })).job;
      expect(spec).toMatchObject({ paused: true, options: { concurrency: 4, priority: 100 } });
      expect((await change({ concurrency: 4 })).job.spec).not.toHaveProperty('paused');
    });

    it('voids the reserved start times only if the rate changes', async () => {
      const { s, job, change } = await start();
      const reserve = () => s.store.reserveStarts({ job, count: 8, leadMs: 0 });
      const first = await reserve();
      await change({ priority: 7 });
      expect(await reserve()).toMatchObject({ firstAt: first.firstAt + 8 * first.gapMs, rateRevision: 0 });
      await change({ rate: '1/s' });
      const { firstAt, now, ...rest } = await reserve();
      expect(firstAt <= now + 1_050).toBe(true);
      expect(rest).toEqual({ gapMs: 1_050, rateRevision: 1 });
    });

    it('does not apply to an ended job', async () => {
      const { s, job, change } = await start();
      await s.store.cancelJob({ job, reason: 'enough' });
      expect(await change({ priority: 7 })).toMatchObject({
        outcome: 'ended',
        job: { spec: { options: { priority: 100 } } },
      });
    });
  });
}
