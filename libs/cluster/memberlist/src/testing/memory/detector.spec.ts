import { createKeyring, createWire } from '../golden.fixture.js';
import { clusterConfig, localConfig } from '../../core/config.js';
import { Simulation } from './simulation.js';

const key = Uint8Array.from({ length: 16 }, (_, i) => i);

describe('the failure detector', () => {
  it('does not declare a node dead if only its datagrams are lost, and reports the problem', () => {
    const simulation = new Simulation(15);
    const [a, b] = simulation.startCluster(['a', 'b']);
    simulation.network.faults = { isDatagramBlocked: () => true };
    simulation.time.advance(30_000);
    expect(a?.getState('b')).toBe('alive');
    expect(b?.getState('a')).toBe('alive');
    expect(a?.findNotes('udpBroken').length).toBeGreaterThan(5);
    b?.kill();
    simulation.time.advance(10_000);
    expect(a?.getState('b')).toBe('dead');
  });

  it.each([
    ['streams are disabled', { disableTcpPings: true }],
    ['the member has a protocol version without stream pings', {}],
  ])('declares it dead if %s', (reason, config) => {
    const simulation = new Simulation(16);
    const [a] = simulation.startCluster(['a', 'b'], { config: { ...config, pushPullIntervalMs: 0 } });
    const old = a?.engine.node.table.get('b');
    if (a === undefined || old === undefined) throw new Error('two nodes');
    if (reason.startsWith('the member')) a.engine.node.table.update({ ...old, vsn: Uint8Array.of(1, 2, 2, 0, 0, 0) });
    simulation.network.faults = { isDatagramBlocked: () => true };
    simulation.time.advance(10_000);
    expect(a.getState('b')).toBe('dead');
  });

  it('does not lower the health of nodes that detect a failure, because the nacks arrive in time', () => {
    const simulation = new Simulation(19);
    simulation.network.faults = { latencyMs: 10 };
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    const nodes = simulation.startCluster(names, { config: clusterConfig });
    const [victim, ...others] = nodes;
    victim?.kill();
    const scores = (): number[] => others.map(({ engine }) => engine.node.awareness.score);
    let worst = 0;
    for (let passed = 0; passed < 6_000; passed += 10) {
      simulation.time.advance(10);
      worst = Math.max(worst, ...scores());
    }
    expect(others.map((node) => node.getState('a'))).toEqual(others.map(() => 'dead'));
    expect(worst).toBe(0);
  });

  it('uses indirect probes, so that one broken path causes no suspicion', () => {
    const simulation = new Simulation(17);
    const nodes = simulation.startCluster(['a', 'b', 'c', 'd'], { config: { disableTcpPings: true } });
    const broken = [nodes[0]?.address.addr[3], nodes[1]?.address.addr[3]];
    simulation.network.faults = {
      isDatagramBlocked: (from, to) => broken.includes(from.addr[3]) && broken.includes(to.addr[3]),
    };
    simulation.time.advance(60_000);
    for (const node of nodes) expect(node.present).toEqual(['a', 'b', 'c', 'd']);
    expect(simulation.transcript).not.toMatch(/suspect/);
  });

  it('increases the health score of a disconnected node, so that the node probes more slowly', () => {
    const simulation = new Simulation(18);
    const [a] = simulation.startCluster(['a', 'b', 'c', 'd', 'e']);
    if (a === undefined) throw new Error('five nodes');
    simulation.partition([a]);
    simulation.time.advance(10_000);
    // For each probe, `a` requests indirect probes from other members. The partition also blocks their nacks. Each missing nack increases
    // the health score of `a`.
    expect(a.engine.node.awareness.score).toBeGreaterThan(2);
  });

  it('does not suspect others after a pause of its own process, and recovers its health', () => {
    const simulation = new Simulation(19);
    const nodes = simulation.startCluster(['a', 'b', 'c']);
    const [a] = nodes;
    a?.clock.pause();
    simulation.time.advance(3_000);
    a?.clock.resume();
    expect(a?.findNotes('paused')).toHaveLength(1);
    expect(a?.engine.node.awareness.score).toBeGreaterThan(0);
    simulation.time.advance(20_000);
    expect(a?.engine.node.awareness.score).toBe(0);
    expect(simulation.transcript).not.toMatch(/a: [bc] (suspect|leave)/);
    for (const node of nodes) expect(node.present).toEqual(['a', 'b', 'c']);
  });

  it('detects a killed node after a probe and the shortest suspicion: LAN, three nodes', () => {
    const times = Array.from({ length: 40 }, (_, seed) => measureDetection(seed, {}));
    times.sort((x, y) => x - y);
    // HashiCorp memberlist needed 5.41 s (median of 20 runs on loopback, from 5.02 to 6.90 s). The simulation may take up to 15 % longer.
    expect(times[0]).toBeGreaterThan(5_000);
    expect(times[20]).toBeLessThan(5_410 * 1.15);
    expect(times[39]).toBeLessThan(8_500);
  });

  it('needs the confirmation of the other node with the local configuration', () => {
    const times = Array.from({ length: 40 }, (_, seed) => measureDetection(seed, localConfig));
    times.sort((x, y) => x - y);
    // HashiCorp memberlist needed 4.64 s (median of 20 runs on loopback, from 4.00 to 5.58 s). The simulation may take up to 15 % longer.
    expect(times[0]).toBeGreaterThan(4_000);
    expect(times[20]).toBeLessThan(4_640 * 1.15);
  });

  /** Returns the time from the kill to the first `leave` on another node (ms). */
  function measureDetection(seed: number, config: object): number {
    const simulation = new Simulation(seed * 7 + 1);
    const [a, b, c] = simulation.startCluster(['a', 'b', 'c'], { config });
    simulation.time.advance(3_000 + seed * 37);
    const killed = simulation.time.now;
    c?.kill();
    const isDetected = (): boolean => [a, b].some((node) => node?.getState('c') === 'dead');
    expect(simulation.time.advanceUntil(isDetected, 30_000, 1)).toBe(true);
    return simulation.time.now - killed;
  }
});

describe('a large cluster', () => {
  it('is complete on 16 encrypted nodes within 250 ms, with gossip every 20 ms', () => {
    const simulation = new Simulation(20);
    const config = { gossipIntervalMs: 20, probeIntervalMs: 100, probeTimeoutMs: 50 };
    const wire = createWire({ keyring: createKeyring(key) });
    const nodes = Array.from({ length: 16 }, (_, i) => simulation.add(`n${i}`, { config, wire }));
    for (const node of nodes.slice(1)) if (nodes[0] !== undefined) node.join(nodes[0]);
    const began = simulation.time.now;
    expect(simulation.time.advanceUntil(() => nodes.every((node) => node.present.length === 16), 5_000)).toBe(true);
    expect(simulation.time.now - began).toBeLessThan(250);
  });

  it('stays complete for two minutes with 10 % lost, 2 % duplicated and 1 % corrupt datagrams', () => {
    const simulation = new Simulation(21);
    const nodes = simulation.startCluster(Array.from({ length: 12 }, (_, i) => `n${i}`));
    simulation.network.faults = { loss: 0.1, duplicates: 0.02, corruption: 0.01, latencyMs: 20 };
    simulation.time.advance(120_000);
    expect(simulation.transcript).not.toMatch(/leave/);
    for (const node of nodes) expect(node.present).toHaveLength(12);
  });

  it('has the same transcript for the same seed', () => {
    const run = (): string => {
      const simulation = new Simulation(22);
      const nodes = simulation.startCluster(['a', 'b', 'c', 'd', 'e', 'f', 'g']);
      simulation.network.faults = { loss: 0.2, latencyMs: 50 };
      nodes[3]?.kill();
      simulation.time.advance(20_000);
      return simulation.transcript;
    };
    expect(run()).toBe(run());
  });
});
