import { parseNodeId } from '@das/kernel';
import { onCoordinator, resignTerm, createLeadership, onTermEnded, onTermRead, type Leadership } from './leadership.js';

const self = parseNodeId('node-1');
const idle = createLeadership(self, 'e1');
const message = { leader: self, term: 4, resigned: false, trustMs: 3_000, epoch: 'e1' };
const leading: Leadership = { ...idle, highestTerm: 4, term: 4 };
const announce = (state: Leadership, change: Partial<typeof message> = {}) =>
  onCoordinator(state, { ...message, ...change }, 1_000);

it('starts a scheduler when this node becomes the leader, and trusts the leadership for the announced time', () => {
  expect(announce(idle)).toEqual({ state: leading, effects: [{ kind: 'enter', term: 4, trustedUntil: 4_000 }] });
});
it('extends the trust when the same term is announced again', () => {
  expect(announce(leading)).toEqual({ state: leading, effects: [{ kind: 'trust', until: 4_000 }] });
});
it('replaces the scheduler when this node gets a new term', () => {
  expect(announce(leading, { term: 6 }).effects).toEqual([
    { kind: 'leave' },
    { kind: 'enter', term: 6, trustedUntil: 4_000 },
  ]);
});
it.each([
  ['another node leads', { leader: parseNodeId('node-2'), term: 5 }],
  ['this node resigned', { resigned: true }],
  ['the term belongs to an earlier process of the service', { term: 5, epoch: 'e0' }],
])('stops the scheduler when %s', (_, change) => {
  const { state, effects } = announce(leading, change);
  expect(state.term).toBeUndefined();
  expect(effects).toEqual([{ kind: 'leave' }]);
  expect(announce(idle, change).effects).toEqual([]);
});
it('accepts a lower term only if the store confirms it', () => {
  const { state, effects } = announce(leading, { term: 2 });
  expect(state).toBe(leading);
  expect(effects).toEqual([{ kind: 'askTerm', heard: 2, highestTerm: 4 }]);
  const request = { heard: 2, highestTerm: 4 };
  expect(onTermRead(leading, request, 4)).toBe(leading);
  expect(onTermRead({ ...leading, highestTerm: 5 }, request, 2).highestTerm).toBe(5);
  expect(announce(onTermRead(leading, request, 2), { term: 2, leader: parseNodeId('node-2') }).effects).toEqual([
    { kind: 'leave' },
  ]);
});
it('stops the scheduler when its own term ends, but not when an earlier term ends', () => {
  expect(onTermEnded(leading, 4).effects).toEqual([{ kind: 'leave' }]);
  expect(onTermEnded(leading, 3)).toEqual({ state: leading, effects: [] });
  expect(resignTerm(idle)).toEqual({ state: idle, effects: [] });
});
