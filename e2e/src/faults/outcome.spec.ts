// @tier slice
// @also split
import { clusterForTests, lines, restoreCluster, until } from '../harness.js';
import { controlHooks, hookScript } from '../hooks.js';
import { parseNodeNumber } from './work.js';

const running = clusterForTests({ detectors: 'real', hasScriptFolder: true });
const { release, readHookRuns, submit, waitForFinalizing } = controlHooks(running);
beforeEach(() => restoreCluster(running));

describe('an outcome with a hook', () => {
  /** Submits a job whose hook runs on a follower. `watcher` is the number of the leader, to which the test sends its requests. */
  const startHook = async (name: string) => {
    const leader = (await running.node(1).leader()).leader!;
    const contact = ['node-1', 'node-2', 'node-3'].find((node) => node !== leader)!;
    const watcher = parseNodeNumber(leader);
    const job = await submit(
      `${hookScript}\ndef on_success(results): alive("${name}")\n`,
      {},
      parseNodeNumber(contact),
    );
    await waitForFinalizing(job.id, watcher);
    await until('the hook runs on the contact node', async () =>
      (await readHookRuns(name)).some(({ node }) => node === contact),
    );
    return { job, contact, watcher };
  };
  const waitForSecondRun = (name: string): Promise<unknown> =>
    until('the hook runs again', async () => (await readHookRuns(name)).length > 1);

  it('stops its hook on a suspended node before another node runs it', async () => {
    const { job, contact, watcher } = await startHook('frozen');
    const { pid } = running.cluster.getNode(contact);
    // The group has all services of the node, but not its workers.
    process.kill(-pid, 'SIGSTOP');
    try {
      await waitForSecondRun('frozen');
    } finally {
      process.kill(-pid, 'SIGCONT');
    }
    await release('frozen');
    expect((await running.waitForEnd(job.id, watcher)).state).toBe('succeeded');
    const [first, second] = await readHookRuns('frozen');
    expect([first?.node === contact, second?.node === contact]).toEqual([true, false]);
    expect(second!.from).toBeGreaterThan(first!.to);
  });

  it('stops its hook while the lease cannot be renewed, and then runs it again completely', async () => {
    const { job, watcher } = await startHook('disconnected');
    await running.cluster.nats!.kill();
    const hasStopped = async (): Promise<boolean> => {
      const [before] = await readHookRuns('disconnected');
      await new Promise((done) => setTimeout(done, 500));
      const [after] = await readHookRuns('disconnected');
      return before!.to === after!.to;
    };
    await until('the hook has stopped', hasStopped);
    await running.cluster.nats!.restart();
    await waitForSecondRun('disconnected');
    await release('disconnected');
    expect((await running.waitForEnd(job.id, watcher)).state).toBe('succeeded');
    const [first, second, ...more] = await readHookRuns('disconnected');
    expect(more).toEqual([]);
    expect([...first!.ids, ...second!.ids]).toEqual([`${job.id}-succeeded`, `${job.id}-succeeded`]);
    expect(second!.from).toBeGreaterThan(first!.to);
  });

  it('runs its hook on another node if the first one is killed, with the same decision and without an overlap', async () => {
    const { job, contact, watcher } = await startHook('moved');
    await running.cluster.getNode(contact).kill('SIGKILL');
    await waitForSecondRun('moved');
    expect((await running.node(watcher).view(job.id)).state).toBe('finalizing');
    await release('moved');
    expect(await running.waitForEnd(job.id, watcher)).toMatchObject({
      state: 'succeeded',
      decision: { id: `${job.id}-succeeded` },
    });
    const [first, second, ...more] = await readHookRuns('moved');
    expect(more).toEqual([]);
    expect([first?.ids, second?.ids]).toEqual([[`${job.id}-succeeded`], [`${job.id}-succeeded`]]);
    expect([first?.node === contact, second?.node === contact]).toEqual([true, false]);
    expect(second!.from).toBeGreaterThan(first!.to);
    expect(await running.node(watcher).results(job.id)).toBe(lines(20, (n) => n * 2));
  });
});
