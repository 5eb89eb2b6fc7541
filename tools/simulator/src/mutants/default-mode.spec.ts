// @tier ci
import { cutLink, leaderDiesAfterRemoteParts, submitterPauses } from './directed-default-mode.js';

/* The other scenarios of the default mode run with their mutants. */
describe('a workspace command', () => {
  it('keeps the remote nodes busy after the leader has died', () => leaderDiesAfterRemoteParts({}));
  it('gives no remote node an item that has started on the paused machine of the submitter', () => submitterPauses({}));
  it.each([5_000, 180_000])('ends although a remote node is cut off for %d ms', (ms) => cutLink(ms));
});
