import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Simulation } from './simulation.js';

const folder = join(__dirname, '../../../testdata/transcripts');

/** Compares the transcript with the stored file `<name>.txt`. `UPDATE_TRANSCRIPTS=1` overwrites the file. Review its changes like code. */
function expectGolden(name: string, simulation: Simulation): void {
  const file = join(folder, `${name}.txt`);
  if (process.env['UPDATE_TRANSCRIPTS'] === '1') {
    mkdirSync(folder, { recursive: true });
    writeFileSync(file, simulation.transcript);
  }
  expect(existsSync(file)).toBe(true);
  expect(simulation.transcript).toBe(readFileSync(file, 'utf8'));
}

describe('golden transcripts', () => {
  it('join of three', () => {
    const simulation = new Simulation(1);
    const [a, b, c] = ['a', 'b', 'c'].map((name) => simulation.add(name));
    if (a === undefined || b === undefined || c === undefined) throw new Error('three nodes');
    expect(b.join(a)).toBeUndefined();
    expect(c.join(b)).toBeUndefined();
    simulation.time.advance(2_000);
    for (const node of simulation.nodes) expect(node.present).toEqual(['a', 'b', 'c']);
    expectGolden('join', simulation);
  });

  it('failure with suspicion and confirmation', () => {
    const simulation = new Simulation(2);
    const nodes = simulation.startCluster(['a', 'b', 'c', 'd', 'e']);
    nodes[4]?.kill();
    simulation.time.advance(30_000);
    for (const node of nodes.slice(0, 4)) expect(node.getState('e')).toBe('dead');
    // Two members can confirm the suspicion, and both do. So it lasts its minimum of 4 s. Without confirmations, it would last 24 s.
    expect(simulation.transcript).toMatch(/e leave \(dead, incarnation 1\)/);
    expectGolden('failure', simulation);
  });

  it('refutation', () => {
    const simulation = new Simulation(3);
    const nodes = simulation.startCluster(['a', 'b', 'c', 'd']);
    const [, b] = nodes;
    simulation.log('b is stopped');
    b?.clock.pause();
    const suspected = simulation.time.advanceUntil(() => nodes[0]?.getState('b') === 'suspect', 20_000);
    expect(suspected).toBe(true);
    simulation.log('b goes on');
    b?.clock.resume();
    simulation.time.advance(10_000);
    for (const node of nodes) expect(node.getState('b')).toBe('alive');
    expect(simulation.transcript).not.toMatch(/b leave/);
    expectGolden('refutation', simulation);
  });

  it('leave', () => {
    const simulation = new Simulation(4);
    const nodes = simulation.startCluster(['a', 'b', 'c']);
    let left = false;
    nodes[2]?.engine.leave((problem) => {
      left = problem === undefined;
      simulation.log('c has told everyone that it leaves');
    });
    simulation.time.advance(5_000);
    expect(left).toBe(true);
    for (const node of nodes) expect(node.getState('c')).toBe('left');
    expectGolden('leave', simulation);
  });

  it('partition and heal', () => {
    const simulation = new Simulation(5);
    const nodes = simulation.startCluster(['a', 'b', 'c', 'd', 'e', 'f']);
    simulation.partition(nodes.slice(0, 2));
    simulation.time.advance(45_000);
    expect(nodes[0]?.present).toEqual(['a', 'b']);
    expect(nodes[3]?.present).toEqual(['c', 'd', 'e', 'f']);
    simulation.heal();
    // After a partition, neither side probes the members that it considers dead, like in HashiCorp memberlist. So one node must join again.
    // In the next push/pulls, the members learn that other nodes consider them dead, and refute.
    simulation.time.advance(1_000);
    simulation.log('a joins c again');
    expect(nodes[2] === undefined ? 'no c' : nodes[0]?.join(nodes[2])).toBeUndefined();
    simulation.time.advance(60_000);
    for (const node of nodes) expect(node.present).toEqual(['a', 'b', 'c', 'd', 'e', 'f']);
    expectGolden('partition', simulation);
  });
});
