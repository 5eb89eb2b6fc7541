import type { JobView } from '@das/contracts';
import { view } from '../../testing/stub-cluster.js';
import { formatOutcome } from '../job.js';

const failure = { code: 'ITEM_RAISED', message: 'KeyError' };
const listHints = (job: Partial<JobView>): string[] =>
  formatOutcome(view('failed', { failure, ...job }) as JobView).filter((line) => line.includes('hint:'));

describe('the hint about the sandbox', () => {
  it.each(['ITEM_RAISED', 'SCRIPT_IMPORT', 'COMMAND_FAILED'])('follows the failure %s of a sandbox job', (code) =>
    expect(listHints({ failure: { ...failure, code } })).toEqual([expect.stringContaining('add --include FILE')]),
  );

  it('follows the number of failed items, and does not lead to a mode that the cluster may refuse', () => {
    const items = { total: 3, final: true, committed: 0, failed: 3 };
    const hints = listHints({ items, failure: { ...failure, hint: '3 items failed; this is the first' } });
    expect(hints).toEqual([expect.stringMatching(/3 items failed.*add --include FILE/)]);
    expect(hints[0]).not.toContain('--no-sandbox');
  });

  it('does not replace another hint', () =>
    expect(listHints({ failure: { ...failure, hint: 'rename it' } })).toEqual(['  hint: rename it']));

  it.each<[string, Partial<JobView>]>([
    ['a job in place', { workspace: 'a'.repeat(64) }],
    ['a failure of the cluster', { failure: { ...failure, code: 'NODE_NONE_FITS' } }],
  ])('is omitted for %s', (_, job) => expect(listHints(job)).toEqual([]));
});
