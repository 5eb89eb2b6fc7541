import {
  type EtcdMember,
  isLeftBehind,
  isSettled,
  keptWalBytes,
  planMemberStep,
  planStrictCommits,
} from './server-plan.js';

const machine = (no: number) => ({ name: `m${no}`, address: `10.0.0.${no}` });
const voter = (no: number): EtcdMember => ({ ...machine(no), id: `id-${no}`, isLearner: false });
const learner = (no: number): EtcdMember => ({ ...voter(no), isLearner: true });
const added = (no: number): EtcdMember => ({ ...learner(no), name: '' });

it.each<[string, EtcdMember[], boolean, object]>([
  ['adds itself to the first machine', [voter(1)], false, { kind: 'add' }],
  ['starts after it was added, also after a crash', [voter(1), added(3)], false, { kind: 'start' }],
  ['takes no vote while a machine is missing', [voter(1), learner(3)], true, { kind: 'wait' }],
  ['first promotes the machine that waits', [voter(1), learner(2)], false, { kind: 'promote', member: learner(2) }],
  ['adds itself to two machines', [voter(1), voter(2)], false, { kind: 'add' }],
  ['takes the third vote', [voter(1), voter(2), learner(3)], true, { kind: 'promote', member: learner(3) }],
  ['has nothing to do as a full member', [voter(1), voter(2), voter(3)], true, { kind: 'wait' }],
  ['never becomes the fourth server', [voter(1), voter(2), learner(4)], false, { kind: 'full' }],
  ['does not return after its removal', [voter(1), voter(2)], true, { kind: 'removed' }],
  ['knows that its address has a successor', [voter(1), { ...voter(3), name: 'new' }], true, { kind: 'removed' }],
])('a server machine %s', (_, members, hasData, step) => {
  expect(planMemberStep(members, machine(3), hasData)).toEqual(step);
});

it.each([
  [[voter(1), voter(2), voter(3)], 'streaming', true],
  [[voter(1), voter(2), voter(3)], 'running', false],
  [[voter(1), voter(2), learner(3)], 'streaming', false],
  [[voter(1), voter(2)], 'streaming', false],
])('the servers are settled only with three votes and two standbys that follow (%#)', (members, last, settled) => {
  const databases = ['running', 'streaming', last].map((state, no) => ({ name: `m${no}`, role: '', state, lag: 0 }));
  expect(isSettled(members, databases)).toBe(settled);
});

it.each([
  [{}, true],
  [{ name: 'm2' }, false],
  [{ role: 'quorum_standby' }, false],
  [{ state: 'streaming' }, false],
  [{ lag: 2 ** 20 }, false],
])('decides whether a standby with %j needs a new copy', (change, expected) => {
  const standby = { name: 'm3', role: 'replica', state: 'running', lag: keptWalBytes, ...change };
  expect(isLeftBehind([standby], 'm3')).toBe(expected);
});

it.each([
  [3, 'quorum_standby', { synchronous_mode_strict: true }],
  [3, 'replica', undefined],
  [2, 'quorum_standby', undefined],
])('decides whether commits need a standby with %i machines and a %s', (machines, role, change) => {
  const members = [1, 2, 3].slice(0, machines).map(machine);
  expect(planStrictCommits(members, [{ name: 'm2', role, state: 'streaming', lag: 0 }])).toEqual(change);
});
