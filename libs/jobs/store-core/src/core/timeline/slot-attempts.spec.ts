import { parseNodeId } from '@das/kernel';
import { type StoredAttempt, type StoredPart, createPart, outrunReason } from '../parts.js';
import { listSlotAttempts, placeAttempts } from './slot-attempts.js';

/** Returns the slots of two overlapping attempts on one node. Only the slot of the committed one is stored. */
function findSlots(reason: string): Array<[out: string, slot: number]> {
  const shared = { node: parseNodeId('node-1'), term: 1, endedAt: 12_000 };
  const attempts: StoredAttempt[] = [
    { ...shared, attempt: 1, state: 'ended', startedAt: 0, reason },
    { ...shared, attempt: 2, state: 'committed', startedAt: 10_000 },
  ];
  const timing = { slot: 0, phases: [0, 0, 0, 2_000] };
  const part: StoredPart = { ...createPart('map', 0, 1, 0), state: 'committed', attempts, timing };
  return placeAttempts(listSlotAttempts(part, {})).map(({ out, slot }) => [out, slot]);
}

it('an attempt that a speculative attempt has outrun gets a slot, even if that slot has run nothing else', () => {
  expect(findSlots(outrunReason)).toEqual([
    ['done', 0],
    ['spare', 1],
  ]);
  expect(findSlots('returned by its node')).toEqual([['done', 0]]);
});
