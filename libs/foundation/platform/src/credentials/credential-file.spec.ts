import { FakeClock } from '@das/testing';
import { type CredentialFile, watchExpiry } from './credential-file.js';

it.each([
  ['worker', [{ message: expect.stringContaining('of far expired'), hint: expect.stringContaining('das join') }]],
  ['authority', []],
])('reports whether a running %s must stop for its expired credential', (role, expected) => {
  const clock = new FakeClock();
  const errors: Error[] = [];
  const file = { current: { name: 'far', role, expiresAt: clock.now() + 60_000 } } as CredentialFile;
  watchExpiry(file, clock, (error) => errors.push(error));
  clock.advance(59_000);
  expect(errors).toEqual([]);
  clock.advance(1_000);
  expect(errors).toMatchObject(expected);
});
