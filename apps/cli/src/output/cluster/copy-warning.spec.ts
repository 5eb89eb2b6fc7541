import { SystemClock } from '@das/platform/basics';
import { needs } from '@das/testing/run';
import { findCopyWarning } from './copy-warning.js';

const find = (env: Record<string, string>) => findCopyWarning({ PATH: '/usr/bin', ...env }, new SystemClock());

describe('the warning about copies', () => {
  it('is omitted on a machine that can mount a view', async () => {
    needs('fuse', 'python', 'bubblewrap');
    expect(await find({})).toBeUndefined();
  });

  it('says what the machine can run, why, and how to change it', async () => {
    expect(await find({ DAS_SANDBOX: 'landlock' })).toBe(
      'this machine runs jobs of other machines and users only with --sandbox, because DAS_SANDBOX is landlock. To change this, remove that setting',
    );
    expect(await find({ DAS_SANDBOX: 'none', DAS_PYTHON: '/missing' })).toContain('because found no Python');
  });
});
