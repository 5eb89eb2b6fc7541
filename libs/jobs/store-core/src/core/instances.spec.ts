import { addInstanceReport, deriveInstanceStates } from './instances.js';

it.each([
  [false, 10_000, 'alive'],
  [false, 10_001, 'dead'],
  [true, 0, 'left'],
  [true, 10_001, 'left'],
])('an instance (has left: %s) that was silent for %i ms is %s', (hasLeft, silentMs, state) => {
  const stored = addInstanceReport(undefined, 'executor', { version: '1', hasLeft }, 500);
  expect(deriveInstanceStates(stored, 500 + silentMs)).toEqual({
    report: { version: '1' },
    instances: [{ service: 'executor', state }],
  });
});
