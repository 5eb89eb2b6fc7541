// @tier ci
import { findConfigProblems, getProbePeriod } from '@das/memberlist';
import { gossipConfig } from './members.js';

describe('the simulated gossip', () => {
  it('has a valid configuration, in which the indirect probes start before a probe ends', () => {
    expect(findConfigProblems({ ...gossipConfig, name: 'n1' })).toEqual([]);
    expect(gossipConfig.probeTimeoutMs).toBeLessThan(getProbePeriod(gossipConfig));
  });
});
