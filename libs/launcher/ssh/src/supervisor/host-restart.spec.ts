// @isolated it replaces the link, whose real form needs a host
import { api } from '@das/contracts';
import { FakeClock, flushPromises } from '@das/testing';
import type { HostDemand } from '../core/host-rules.js';
import { Host, type HostDependencies } from './host.js';
import type { LinkOptions } from './host-link.js';

const mockStarts: object[] = [];

jest.mock('./host-link.js', () => ({
  HostLink: class {
    constructor({ record: { setup, folder }, slots, idleMs, onState }: LinkOptions) {
      mockStarts.push({ setup, folder, slots, idleMs });
      onState({ state: 'ready', slots });
    }

    async stop(): Promise<void> {}
  },
}));

const named = { isNamed: true, saves: false, canAsk: true, slots: 1 };
const unnamed = { isNamed: false, saves: false, canAsk: true };
const setup = { DAS_SSH_SETUP: 'conda activate ml' };

/** Returns a ready host with one slot, whose latest heartbeat reports an item. */
async function start() {
  const cluster = { jobs: [] as { id: string; hosts: object }[], running: 1 };
  const call = async (operation: unknown, { job }: { job?: string }) =>
    operation === api.getJob
      ? cluster.jobs.find(({ id }) => id === job)
      : { rows: cluster.jobs, nodes: [{ name: 'm2', running: cluster.running }] };
  const clock = new FakeClock();
  const parts = { clock, client: { call }, save: async () => undefined, onChange: () => undefined };
  const host = new Host(
    { name: 'm2', login: 'm2', cwd: '/', folder: '', setup: '' },
    parts as unknown as HostDependencies,
  );
  const connect = (demand: HostDemand, env = {}) => host.connect(demand, { env, cwd: '/' });
  await connect(named);
  mockStarts.length = 0;
  return { host, cluster, clock, connect };
}

describe('a new setting of a connected host', () => {
  it.each([
    [setup, { setup: 'conda activate ml' }],
    [{ DAS_SSH_FOLDER: '/scratch' }, { folder: '/scratch' }],
    [{ DAS_SSH_IDLE_MS: '5000' }, { idleMs: 5_000 }],
  ])('restarts its node once: %j', async (env, expected) => {
    const { cluster, connect } = await start();
    cluster.jobs.push({ id: 'j-1', hosts: { m3: null } });

    for (const variables of [env, env, {}]) await connect(named, variables);

    expect(mockStarts).toEqual([expect.objectContaining(expected)]);
  });

  it('applies to a retry, which does not name the hosts of its job again', async () => {
    const { connect } = await start();
    await connect({ ...unnamed, isOfJob: true }, setup);
    expect(mockStarts).toEqual([expect.objectContaining({ setup: 'conda activate ml', slots: 1 })]);
  });

  it('is refused and forgotten while a job uses the host, even between its items', async () => {
    const { host, cluster, connect } = await start();
    Object.assign(cluster, { jobs: [{ id: 'j-1', hosts: { m2: null } }], running: 0 });

    await expect(connect(named, setup)).rejects.toThrow(/new DAS_SSH_SETUP, but job j-1 still uses it.*das cancel j-1/);

    expect(host.record.setup).toBe('');
    expect(mockStarts).toEqual([]);
  });

  it('gets a warning if the command does not name the host', async () => {
    const { connect } = await start();
    expect(await connect(unnamed, setup)).toEqual(['it ignores DAS_SSH_SETUP unless you name it: -S m2']);
    expect(mockStarts).toEqual([]);
  });
});

describe('a new number of slots', () => {
  it('applies if the last job has ended, although the heartbeat still counts its item', async () => {
    const { connect } = await start();
    expect(await connect({ ...named, slots: 64 })).toEqual([]);
    expect(mockStarts).toEqual([expect.objectContaining({ slots: 64 })]);
  });

  it.each([
    [1, 0, 1],
    [0, 1, 0],
  ])('follows the next heartbeat while a job is open (items: %d, then %d)', async (before, after, starts) => {
    const { cluster, clock, connect } = await start();
    Object.assign(cluster, { jobs: [{ id: 'j-1', hosts: { m2: null } }], running: before });

    const connecting = connect({ ...named, slots: 64 });
    await flushPromises();
    cluster.running = after;
    clock.advance(2_000);
    await connecting;

    expect(mockStarts).toHaveLength(starts);
  });
});
