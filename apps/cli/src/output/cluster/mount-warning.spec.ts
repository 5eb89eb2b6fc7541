// @tier ci
import { SystemClock } from '@das/platform/basics';
import { needs } from '@das/testing/run';
import { findMountWarning } from './mount-warning.js';

const find = (env: Record<string, string>) => findMountWarning({ PATH: '/usr/bin', ...env }, new SystemClock());

describe('the warning about remote execution', () => {
  it('is omitted on a machine that can create a FUSE mount, also without bubblewrap', async () => {
    needs('fuse', 'python');
    expect(await find({ DAS_SANDBOX: 'landlock' })).toBeUndefined();
  });

  it('says what the machine can run, why, and how to change it', async () => {
    expect(await find({ DAS_PYTHON: '/missing' })).toMatch(
      /only with --sandbox, because found no Python.*To change this/s,
    );
  });
});
