import { parseNodeId } from '@das/kernel';
import { createPart, mayCommit, withAttempts } from './parts.js';

it.each([
  ['map', true],
  ['reduce', true],
  ['split', false],
] as const)('an attempt of %s whose node was lost may commit: %p', (kind, expected) => {
  const lost = { attempt: 1, node: parseNodeId('n'), term: 1, startedAt: 0, state: 'ended', end: 'nodeLost' } as const;
  expect(mayCommit(withAttempts(createPart(kind, 0, 1, 0), [lost]), 1)).toBe(expected);
});
