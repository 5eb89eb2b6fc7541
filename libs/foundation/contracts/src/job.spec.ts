import { isJobEnded, jobStateSchema } from './job.js';

describe('a job', () => {
  it('has ended if it succeeded, failed or was cancelled', () => {
    expect(jobStateSchema.options.filter(isJobEnded)).toEqual(['succeeded', 'failed', 'cancelled']);
  });
});
