import { FakeClock, flushPromises } from '@das/testing';
import { Obstacle } from '../core/obstacles.js';
import { Host, type HostDependencies } from './host.js';
import type { HostRecord } from './host-records.js';

const unnamed = { isNamed: false, saves: false, canAsk: true };
const named = { ...unnamed, isNamed: true };
const enrolment = { natsKey: 'U', clock: 0, permit: { slots: 1, labels: {} } };
const createRecord = (more: Partial<HostRecord>): HostRecord => ({
  name: 'm2',
  login: 'm2',
  cwd: '/',
  folder: '',
  setup: '',
  ...more,
});

/** Starts a supervisor whose logins all meet the obstacle. */
function start(record: HostRecord, obstacle: Obstacle) {
  let logins = 0;
  const reports: unknown[] = [];
  let onFailure = (): void => undefined;
  const parts = {
    clock: new FakeClock(),
    client: {
      call: async (_: unknown, { state }: { state?: string }) => {
        if (state) reports.push(state);
        return { nodes: [] };
      },
    },
    logins: { open: () => ((logins += 1), Promise.reject(obstacle)) },
    uploads: { findBuild: async () => undefined },
    save: async () => undefined,
    onChange: ({ view }: Host) => view.state === 'failed' && onFailure(),
  };
  const host = new Host(record, parts as unknown as HostDependencies);
  /** Resolves with the number of logins so far. */
  const connect = async (demand: typeof named): Promise<number> => {
    const failed = new Promise<void>((resolve) => (onFailure = resolve));
    await host.connect(demand, { env: {}, cwd: '/' });
    if (host.view.state !== 'failed') await failed;
    return logins;
  };
  return { host, connect, reports, logins: parts.logins, clock: parts.clock };
}

describe('a host', () => {
  it('that has refused a login gets another only if it is named, also after a restart', async () => {
    const record = createRecord({ saved: {}, enrolment });
    const refusal = new Obstacle('refused', 'no');
    const first = start(record, refusal);
    expect(await first.connect(unnamed)).toBe(1);
    expect(await first.connect(unnamed)).toBe(1);

    const second = start(record, refusal);

    expect(await second.connect(unnamed)).toBe(0);
    expect(await second.connect(named)).toBe(1);
  });

  it('that was removed while it was off gets no login for an old job', async () => {
    const { host, connect } = start(createRecord({ hasFiles: true, enrolment }), new Obstacle('network', 'it is off'));

    expect(await host.remove({}, new AbortController().signal)).toEqual([expect.stringContaining('its files remain')]);

    expect(await connect(unnamed)).toBe(1);
    expect(host.view.obstacle?.cause).toBe('it was removed from the cluster');
  });

  it('that is busy gets further logins, and counts as connecting until the last', async () => {
    const { host, connect, clock } = start(createRecord({}), new Obstacle('busy', 'closed'));
    const logins = connect(named);
    const states = new Set<string>();
    while (!states.has('failed')) {
      await new Promise(setImmediate);
      states.add(host.view.state);
      clock.advance(1_000);
    }
    expect([await logins, ...states]).toEqual([4, 'connecting', 'failed']);
  });

  it('tells the leader that it starts, and that it could not', async () => {
    const { connect, reports } = start(createRecord({}), new Obstacle('network', 'it is off'));
    await connect(named);
    await flushPromises();
    expect(reports).toEqual(['starting', 'failed']);
  });

  it('says after 40 s what its start waits for', async () => {
    const { host, clock, logins } = start(createRecord({}), new Obstacle('network', 'unused'));
    logins.open = () => new Promise(() => undefined);
    await host.connect(named, { env: {}, cwd: '/' });
    clock.advance(40_000);
    expect(host.view).toMatchObject({ state: 'connecting', step: 'still waiting for the login and its shell' });
  });

  it('is not saved if it has never joined', async () => {
    const { host, connect } = start(createRecord({}), new Obstacle('network', 'unknown'));
    await connect({ ...named, saves: true });
    expect(host.view.isSaved).toBe(false);
  });
});
