// @tier ci
import { mutants } from './mutants.js';
import { SimCluster } from './sim-cluster.js';

describe('the checks of ballots', () => {
  it('detect a raft leader without votes of a majority', () => {
    const mutation = mutants['no majority is needed']?.mutation ?? {};
    const cluster = new SimCluster({ seed: 1, nodes: ['a', 'b', 'c'], strategy: 'raft', mutation });
    cluster.startAll();
    expect(() => cluster.time.advanceTo(10_000)).toThrow(/leads in round 1 with 1 of 3 votes/);
  });
});
