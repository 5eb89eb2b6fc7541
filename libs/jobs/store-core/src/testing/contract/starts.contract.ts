/// <reference types="jest" />
import { type NewScenario, createJobSpec } from './scenario.js';

export function startRules(given: NewScenario): void {
  describe('start times', () => {
    const spec = createJobSpec();
    const limited = { ...spec, options: { ...spec.options, rate: '1/h' } };
    const gapMs = 3_600_050;

    it('keep the gap of the rate, with two stores and after a change of the leader', async () => {
      const s = await given();
      const request = { job: await s.create(limited), count: 2, leadMs: 0 };
      const replies = await Promise.all([s.store, s.other, s.store, s.other].map((one) => one.reserveStarts(request)));
      await s.lead();
      replies.push(await s.other.reserveStarts(request));
      const times = replies.map(({ firstAt }) => firstAt).sort((a, b) => a - b);
      expect(times.map((at) => (at - times[0]!) / gapMs)).toEqual([0, 2, 4, 6, 8]);
      expect(replies[0]?.gapMs).toBe(gapMs);
    });

    it('begin after the lead time, so that a job saves up no starts while it is idle', async () => {
      const s = await given();
      const job = await s.create(limited);
      const { createdAt } = (await s.store.getJob({ job })).job!;
      const { firstAt } = await s.store.reserveStarts({ job, count: 1, leadMs: 5_000 });
      expect(firstAt).toBeGreaterThanOrEqual(createdAt + 5_000);
    });
  });
}
