import { explainFailure } from './hints.js';
import { describeCode } from './launcher.js';

describe('the hint for a socket that Landlock refuses', () => {
  const failure = { code: 'ITEM_RAISED', message: 'Error: connect EAFNOSUPPORT /run/db.sock' } as const;

  it.each([false, true])('names the next step (network: %s)', (hasNetwork) =>
    expect(explainFailure(failure, { isSandboxed: true, hasNetwork }).hint).toContain('Install bubblewrap'),
  );

  it('names the network for an IP address', () => {
    const { hint } = explainFailure({ ...failure, message: 'connect EAFNOSUPPORT ::1:80' }, { isSandboxed: true });
    expect(hint).toContain('network: true');
  });

  it('is absent outside a sandbox', () => expect(explainFailure(failure, {}).hint).toBeUndefined());
});

describe.each([
  [{ code: 'ITEM_CRASHED', message: 'killed' }, /^set the option retries/],
  [
    { code: 'ITEM_TIMEOUT', message: 'late', limit: { option: 'timeoutMs', excess: 'late' } },
    /^raise the option timeoutMs; set the option retries/,
  ],
] as const)('the hint for %j', (failure, pattern) => {
  const findHint = (retries: number) =>
    explainFailure(failure, describeCode({ code: () => 1, options: { retries } }, true)).hint ?? '';

  it('names retries if the item had none', () => expect(findHint(0)).toMatch(pattern));
  it('does not name them otherwise', () => expect(findHint(2)).not.toContain('retries'));
});
