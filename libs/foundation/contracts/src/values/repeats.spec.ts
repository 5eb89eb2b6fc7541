import { canHaveEffects, confinesWorkers, mayRunAgain } from './repeats.js';

it.each([
  [{ mayHaveEffects: true }, false],
  [{ mayHaveEffects: true, isLost: true }, true],
  [{ mayHaveEffects: true, isRequested: true }, true],
  [{ mayHaveEffects: false }, true],
])('lets an item run again after %j: %s', (earlier, expected) => {
  expect(mayRunAgain(earlier)).toBe(expected);
});

it.each([
  [{ options: {} }, { sandbox: 'bwrap' }, false],
  [{ options: { network: false, write: [] } }, { sandbox: 'landlock' }, false],
  [{ options: { network: true } }, { sandbox: 'bwrap' }, true],
  [{ options: { write: ['/srv/out'] } }, { sandbox: 'bwrap' }, true],
  [{ options: {}, workspace: {} }, { sandbox: 'bwrap' }, true],
  [{ options: {} }, { sandbox: 'bwrap', sharesWritable: true }, true],
  [{ options: {} }, { sandbox: 'none' }, true],
  [{ options: {} }, {}, true],
] as const)('the job %j can have effects on the node %j: %s', (spec, node, expected) => {
  expect(canHaveEffects(spec, confinesWorkers(node))).toBe(expected);
});
