import { explainFailure } from './hints.js';

describe('the hint for a socket that Landlock refuses', () => {
  const failure = { code: 'ITEM_RAISED', message: 'Error: connect EAFNOSUPPORT /run/db.sock' } as const;

  it.each([
    [false, 'network: true'],
    [true, 'Install bubblewrap'],
  ])('names the next step (network: %s)', (hasNetwork, step) =>
    expect(explainFailure(failure, { isSandboxed: true, hasNetwork }).hint).toContain(step),
  );

  it('is absent outside a sandbox', () => expect(explainFailure(failure, {}).hint).toBeUndefined());
});
