import { full } from '../work.js';
import { type FaultName, expectSurvival } from './faults.js';
import { canHaveServers, machines, serversForTests, testMs } from './servers.js';

const rows: readonly [FaultName, 'primary' | 'standby'][] = [
  ['loses power', 'primary'],
  ['loses power', 'standby'],
  ['is killed', 'primary'],
  ['is cut off', 'primary'],
  ['loses one link', 'primary'],
];

(canHaveServers && full ? describe : describe.skip)('no job is lost', () => {
  const withServers = serversForTests();

  it.each(machines.flatMap((machine) => rows.map(([fault, role]) => ({ machine, fault, role }))))(
    'if the $role $machine $fault',
    ({ machine, fault, role }) =>
      withServers((servers) => expectSurvival(servers, { machine, fault, isPrimary: role === 'primary' })),
    testMs,
  );
});
