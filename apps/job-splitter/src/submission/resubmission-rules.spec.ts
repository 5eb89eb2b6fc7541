import type { Functions } from '@das/contracts';
import { createJobSpec } from '@das/store-core/testing/contract';
import { catchFault } from '../testing/catch-fault.js';
import { type EarlierJob, toResubmission } from './resubmission-rules.js';
import { parseSubmission } from './parse-submission.js';
import { planJob } from './plan-job.js';

const create = (functions: Partial<Functions>) => createJobSpec({ functions });

describe('a retry with another script', () => {
  const resubmit = (old: Partial<Functions>, now: Partial<Functions>, items = 'failed') =>
    toResubmission({ record: { spec: create(old) }, counts: { committed: 1 }, items } as EarlierJob, create(now), true);

  it.each([true, false])('keeps no results that are stored for a script with gather: %s', (gather) => {
    expect(catchFault(() => resubmit({ gather }, { gather: !gather })).message).toContain('gather');
    expect(resubmit({ gather }, { gather: !gather }, 'all').items).toBe('all');
    expect(resubmit({ gather, reduce: true }, { gather: !gather, reduce: true }).items).toBe('failed');
  });

  it('needs split to read the items of split, also in a second retry', () => {
    const submission = parseSubmission({ code: { text: 'def map(item): return item' } });
    const plain = create({});
    const split = create({ split: true });
    const retried = { ...plain, retry: resubmit({ split: true }, {}) };
    for (const earlier of [split, retried]) {
      expect(catchFault(() => planJob(submission, plain.functions, 1, earlier)).message).toContain('split');
      expect(planJob(submission, split.functions, 1, earlier).functions.split).toBe(false);
    }
  });
});
