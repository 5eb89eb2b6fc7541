// @tier release
import { testSeed } from '@das/testing/run';
import { type FaultName, expectSurvival } from './faults.js';
import { machines, serversForTests, testMs } from './servers.js';

const rows: readonly [FaultName, 'primary' | 'standby'][] = [
  ['loses power', 'primary'],
  ['loses power', 'standby'],
  ['is killed', 'primary'],
  ['is cut off', 'primary'],
  ['loses one link', 'primary'],
];

describe('no job is lost', () => {
  const withServers = serversForTests();

  // Each case takes a minute. So the seed chooses its machine, and every run affects all three.
  it.each(
    rows.map(([fault, role], index) => ({ machine: machines.at((testSeed + index) % machines.length)!, fault, role })),
  )(
    'if the $role $fault',
    ({ machine, fault, role }) =>
      withServers((servers) => expectSurvival(servers, { machine, fault, isPrimary: role === 'primary' })),
    testMs,
  );
});
