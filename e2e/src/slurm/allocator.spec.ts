// @tier release
import { needs } from '@das/testing/run';
import { writeFiles } from '../support/harness.js';
import { SlurmUser } from './slurm-user.js';

needs('slurm');

describe('nodes from Slurm, for an ordinary user (needs Slurm and bubblewrap)', () => {
  const user = new SlurmUser();
  const { run, waitFor, addAllocator, submit, finish, expectNothingLeft } = user;

  it('cancels queued allocations at a stop and if nothing waits, and continues after a restart', async () => {
    const id = await addAllocator('--backlog 2 -- --partition=closed');
    const job = await submit('--range 0:1');
    await waitFor('squeue -h | wc -l', /^2$/);
    expect(await run('das down > /dev/null; squeue -h')).toBe('');
    await run('das up --detach');
    await waitFor('das alloc list', /queued.*\n.*queued/);
    await run(`das cancel ${job}`);
    await expectNothingLeft();
    await waitFor(`das token list | awk '$3 == "join" { print $4 }' | sort -u`, /^revoked$/);
    await run(`das alloc remove ${id}`);
  });

  it('pauses after three failures and says why, and requests no nodes for a job that does not fit them', async () => {
    await expect(addAllocator('-- --partition=none')).rejects.toThrow(/Slurm refuses.*invalid partition/i);
    const id = await addAllocator('--backlog 3 --setup "test -e $PWD/repaired || missing-module"');
    const job = await submit('--range 0:1 --gpus 1');
    await waitFor('das alloc list', /paused[^]*missing-module: command not found[^]*paused after 3 failures/);
    await expectNothingLeft();
    await waitFor(`das job ${job}`, /its allocator has paused/);
    const [, step] = /allocator has paused.*`(das alloc resume \w+)`/.exec(await run('das status')) ?? [];
    await run(`touch repaired; ${step}`);
    await waitFor('das alloc list', new RegExp(`active[^]*its nodes did not take job ${job}`));
    await expectNothingLeft();
    await run(`das cancel ${job}; das alloc remove ${id}`);
  });

  it('uses an allocation that Slurm has accepted although sbatch has failed', async () => {
    const late = '#!/bin/sh\n/usr/bin/sbatch "$@" || exit\ncase "$*" in *--test-only*) ;; *) exit 1 ;; esac\n';
    await writeFiles(user.terminal.folder, { 'late.sh': late });
    await run('install -D late.sh late/sbatch; PATH=$PWD/late:$PATH; das down; das up --detach');
    const id = await addAllocator('--max 1');
    expect(await finish(await submit('--range 0:1'))).toHaveLength(1);
    await run(`das alloc remove ${id}; rm late/sbatch; hash -r`);
    await expectNothingLeft();
  });
});
