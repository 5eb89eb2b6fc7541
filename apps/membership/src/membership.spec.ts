// @tier ci
import { memberPresence, nodeAttributes, softwareVersion } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { ConfigError } from '@das/platform';
import { FakeClock } from '@das/testing';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { membershipLimits } from './limits.js';
import { GossipCluster } from './testing/gossip-cluster.js';

/** Tests events, replies and their timing on virtual time. */
describe('the membership service', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  const c = parseNodeId('node-c');
  let clock: FakeClock;
  let cluster: GossipCluster;

  beforeEach(async () => {
    clock = new FakeClock();
    cluster = await new GossipCluster(clock).begin();
  });
  afterEach(() => cluster.end());

  const together = async (...nodes: NodeId[]): Promise<void> => {
    for (const node of nodes) await cluster.start(node);
    for (const node of nodes) {
      await cluster.until(async () => Object.keys(await cluster.states(node)).length === nodes.length, 3_000);
    }
  };
  const all = (state: string) => ({ [a]: state, [b]: state, [c]: state });

  it('finds the other nodes, and reports each change that it sees once', async () => {
    await together(a, b, c);
    await cluster.pass(10_000);
    expect(await cluster.states(b)).toEqual(all('alive'));
    expect(cluster.listEvents(a).sort()).toEqual([`joined ${a}`, `joined ${b}`, `joined ${c}`]);
    expect(cluster.lines.filter((line) => /cannot|refused|rejected|two/.test(line))).toEqual([]);
  });

  it('reports a member that leaves immediately', async () => {
    await together(a, b, c);
    await cluster.stop(b);
    expect(await cluster.until(() => cluster.listEvents(a).includes(`left ${b}`), 100)).toBeLessThanOrEqual(100);
    await cluster.pass(20_000);
    expect(cluster.listEvents(a).filter((line) => line.endsWith(b))).toEqual([`joined ${b}`, `left ${b}`]);
    expect(await cluster.states(a)).toEqual({ ...all('alive'), [b]: 'left' });
  });

  it('reports a silent member as suspect and then as dead, once each, and removes it after 10 minutes', async () => {
    await together(a, b, c);
    await cluster.cut(b);
    const suspectedMs = await cluster.until(() => cluster.listEvents(a).includes(`suspected ${b}`), 2_000);
    const deadMs = await cluster.until(() => cluster.listEvents(a).includes(`dead ${b}`), 3_000);
    expect(suspectedMs + deadMs).toBeLessThan(2_500);
    await cluster.pass(40_000);
    expect(cluster.listEvents(a).slice(3)).toEqual([`suspected ${b}`, `dead ${b}`]);
    expect((await cluster.states(a))[b]).toBe('dead');
    await cluster.stop(b);
    await clock.advanceAsync(membershipLimits.rememberMs);
    expect(await cluster.states(a)).toEqual({ [a]: 'alive', [c]: 'alive' });
  });

  it('does not declare a member dead after a short pause', async () => {
    await together(a, b, c);
    await cluster.cut(b);
    await cluster.pass(700);
    await cluster.cut();
    await cluster.pass(10_000);
    expect(cluster.told.filter((line) => line.includes('dead'))).toEqual([]);
    expect(await cluster.states(a)).toEqual(all('alive'));
  });

  it('joins its members again after a partition, which gossip alone would not do', async () => {
    await together(a, b, c);
    await cluster.cut(c);
    await cluster.pass(60_000);
    expect(await cluster.states(a)).toEqual({ ...all('alive'), [c]: 'dead' });
    expect(await cluster.states(c)).toEqual({ ...all('dead'), [c]: 'alive' });
    await cluster.cut();
    await cluster.until(async () => (await cluster.states(a))[c] === 'alive', membershipLimits.presenceEveryMs + 2_000);
    await cluster.pass(2_000);
    for (const node of [a, b, c]) expect(await cluster.states(node)).toEqual(all('alive'));
  });

  it('declares no node dead while the bus is unavailable', async () => {
    await together(a, b, c);
    cluster.told.length = 0;
    cluster.hub.stop();
    await cluster.pass(30_000);
    cluster.hub.start();
    await cluster.pass(1_000);
    expect(cluster.told.filter((line) => !line.includes('updated'))).toEqual([]);
    expect(await cluster.states(a)).toEqual(all('alive'));
    expect((await cluster.stats(a)).members).toEqual({ alive: 3, suspect: 0, dead: 0, left: 0 });
  });

  it('uses the same address after a restart, and is soon a member again', async () => {
    await together(a, b);
    const { address } = await cluster.stats(b);
    await cluster.stop(b);
    await cluster.start(b);
    expect((await cluster.stats(b)).address).toBe(address);
    await cluster.until(async () => (await cluster.states(a))[b] === 'alive', 1_000);
    expect(cluster.listEvents(a).filter((line) => line.endsWith(b))).toEqual([
      `joined ${b}`,
      `left ${b}`,
      `joined ${b}`,
    ]);
    expect(cluster.lines.filter((line) => line.includes('two '))).toEqual([]);
  });

  it('can use its name at another address soon after a crash, without a warning about a second process', async () => {
    await together(a, b, c);
    await cluster.crash(b);
    await cluster.start(b, { DAS_GOSSIP_PORT: '45678' });
    const hasMoved = async (): Promise<boolean> =>
      (await cluster.list(a)).some(
        ({ node, state, address }) => node === b && state === 'alive' && address.endsWith(':45678'),
      );
    await cluster.until(hasMoved, membershipLimits.presenceEveryMs + 3_000);
    expect(cluster.lines.filter((line) => line.includes('two processes'))).toEqual([]);
    expect(cluster.lines).toContainEqual(expect.stringContaining('two nodes are called node-b'));
  });

  it('publishes the attributes of its own services only', async () => {
    await cluster.start(a, { DAS_LABELS: 'zone=west' });
    await cluster.start(b);
    cluster.bus.publish(nodeAttributes, { service: 'job-splitter', restUrl: 'http://127.0.0.1:7' }, { node: a });
    cluster.bus.publish(nodeAttributes, { service: 'executor', slots: 4 }, { node: a });
    cluster.bus.publish(nodeAttributes, { service: 'executor', slots: 9 }, { node: b });
    await cluster.pass(3_000);
    const seen = (await cluster.list(b)).find(({ node }) => node === a);
    const startedAt = expect.any(Number) as number;
    const services = ['executor', 'job-splitter', 'membership'];
    const published = {
      restUrl: 'http://127.0.0.1:7',
      slots: 4,
      services,
      labels: { zone: 'west' },
      version: softwareVersion,
      startedAt,
    };
    expect(seen).toMatchObject(published);
    expect((await cluster.list(b)).find(({ node }) => node === b)?.slots).toBe(9);
  });

  it('removes a silent service from the list, but not while the bus is unavailable', async () => {
    await together(a, b);
    const servicesOfA = async () => (await cluster.list(b)).find(({ node }) => node === a)?.services;
    cluster.bus.publish(nodeAttributes, { service: 'executor' }, { node: a });
    await cluster.pass(5_000);
    cluster.hub.stop();
    await cluster.pass(30_000);
    cluster.hub.start();
    await cluster.pass(1_000);
    expect(await servicesOfA()).toEqual(['executor', 'membership']);
    await cluster.pass(40_000);
    expect(await servicesOfA()).toEqual(['membership']);
  });

  it('publishes new attributes at most once a second, however often they change', async () => {
    await together(a, b);
    await cluster.pass(2_000);
    cluster.told.length = 0;
    for (let slots = 1; slots <= 50; slots += 1) {
      cluster.bus.publish(nodeAttributes, { slots }, { node: a });
      await cluster.pass(100);
    }
    await cluster.pass(2_000);
    const updates = cluster.seen.filter(
      ({ reportedBy, member }) => reportedBy === b && member.node === a && member.slots !== undefined,
    );
    expect(updates.length).toBeLessThanOrEqual(7);
    expect(updates.at(-1)?.member.slots).toBe(50);
  });

  it('reports round-trip times and its health score', async () => {
    await together(a, b);
    await cluster.pass(3_000);
    expect((await cluster.list(a)).find(({ node }) => node === b)?.rttMs).toBeLessThan(3);
    expect(await cluster.stats(a)).toMatchObject({ node: a, profile: 'cluster', encrypted: true, healthScore: 0 });
  });

  it('announces itself regularly, and tries to join an unknown node', async () => {
    await cluster.start(a);
    await cluster.pass(31_000);
    const own = cluster.presences.filter(({ node }) => node === a);
    expect(own.length).toBeGreaterThanOrEqual(5);
    cluster.bus.publish(memberPresence, {
      node: parseNodeId('unknown'),
      address: '127.0.0.1:9',
      startedAt: 1,
      label: '',
      revision: 0,
    });
    await cluster.pass(1_000);
    expect(cluster.lines).toContainEqual(expect.stringMatching(/node unknown announced itself but cannot be joined/));
    expect(await cluster.states(a)).toEqual({ [a]: 'alive' });
  });

  it('leaves no timers and no traffic after it has stopped', async () => {
    const before = clock.pending;
    await together(a, b);
    expect(clock.pending).toBeGreaterThan(before);
    await cluster.stop(a);
    await cluster.stop(b);
    await cluster.pass(6_000);
    expect(clock.pending).toBe(before);
    const { datagrams } = cluster.network.traffic;
    await cluster.pass(10_000);
    expect(cluster.network.traffic.datagrams).toBe(datagrams);
  });

  it.each([
    [{ DAS_GOSSIP_TIMINGS: 'slow' }, 'DAS_GOSSIP_TIMINGS'],
    [{ DAS_GOSSIP_TIMINGS: '{"suspicion":8}' }, 'DAS_GOSSIP_TIMINGS'],
    [{ DAS_GOSSIP_PROFILE: 'moon' }, 'DAS_GOSSIP_PROFILE'],
    [{ DAS_GOSSIP_LABEL: 'Größe' }, 'expected plain ASCII'],
    [{ DAS_LABELS: 'zone' }, 'is not k=v'],
    [{ DAS_GOSSIP_ADVERTISE: 'here' }, 'expected ip or ip:port'],
  ])('rejects invalid settings: %j', async (env, expected) => {
    const refusal = await cluster.start(a, env).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(ConfigError);
    expect((refusal as ConfigError).message).toContain(expected);
  });

  it('reads the profile and the timings from the environment', async () => {
    const slow = { DAS_GOSSIP_PROFILE: 'lan', DAS_GOSSIP_TIMINGS: '{"suspicionMult":8}' };
    await cluster.start(a, slow);
    await cluster.start(b, slow);
    await cluster.until(async () => (await cluster.states(a))[b] === 'alive', 3_000);
    await cluster.cut(b);
    // A probe takes 1 s. After it has failed, the member is suspect for at least 8 s, and only then declared dead.
    expect(await cluster.until(() => cluster.listEvents(a).includes(`dead ${b}`), 20_000)).toBeGreaterThan(8_000);
  });

  it('reports the version of its package', () => {
    const text = readFileSync(join(__dirname, '..', 'package.json'), 'utf8');
    expect((JSON.parse(text) as { version: string }).version).toBe(softwareVersion);
  });
});
