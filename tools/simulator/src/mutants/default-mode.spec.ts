// @tier ci
import { cutLink, leaderDiesAfterCopies, submitterPauses } from './directed-default-mode.js';

/* The other scenarios of the default mode run with their mutants. */
describe('a command in place', () => {
  it('keeps the copies busy after the leader has died', () => leaderDiesAfterCopies({}));
  it('gives no copy an item that has started on the paused machine of the submitter', () => submitterPauses({}));
  it.each([5_000, 180_000])('ends although a copy is cut off for %d ms', (ms) => cutLink(ms));
});
