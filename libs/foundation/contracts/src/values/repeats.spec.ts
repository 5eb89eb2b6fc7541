import { canHaveEffects, confinesWorkers, mayRunAgain } from './repeats.js';
import { describeRepeated, toRepeated } from './repeat-counts.js';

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

it.each([
  [{ byCause: { retry: 1 } }, '1 item ran more than once (after a failure)'],
  [
    { byCause: { lost: 1_200, retry: 2 }, steps: 1 },
    'up to 1,202 items and 1 step ran more than once (2 after a failure, 1,200 after the loss of a node or a result)',
  ],
  [{ byCause: {}, steps: 2 }, 'up to 2 steps ran more than once'],
])('describes the repeats %j', (counts, sentence) => expect(describeRepeated(toRepeated(counts))).toBe(sentence));
