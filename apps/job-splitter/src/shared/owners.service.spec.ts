import type { TokenScope } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import type { StoreClient } from '@das/store-client';
import { chooseOwner } from './caller.js';
import { OwnersService } from './owners.service.js';

const job = parseJobId('j-1');
const createCaller = (user: string, scope: TokenScope) => ({ user, tokenId: 'abcdefghij', scopes: [scope] });
const succeeds = (promise: Promise<unknown>) => promise.then(() => true).catch(() => false);

/** Has one job of ann. */
const store = {
  resolve: async () => job,
  ask: async () => ({ body: { job: { spec: { owner: 'ann' } } } }),
} as unknown as StoreClient;

it.each<[string, TokenScope, boolean]>([
  ['ann', 'read', true],
  ['bob', 'read', false],
  ['bob', 'submit', false],
  ['bob', 'operate', true],
  ['bob', 'admin', true],
])('decides whether %s with the scope %s sees the job and the entries of ann', async (user, scope, sees) => {
  const owners = new OwnersService(store);
  const caller = createCaller(user, scope);
  expect(await succeeds(owners.resolve(caller, job))).toBe(sees);
  expect(await owners.filter(caller, [{ job }, {}])).toEqual(sees ? [{ job }, {}] : [{}]);
});

it('hides the entries of a job whose owner is unknown because the store is away', async () => {
  const owners = new OwnersService({ ask: () => Promise.reject(new Error('away')) } as unknown as StoreClient);
  expect(await owners.filter(createCaller('ann', 'read'), [{ job }])).toEqual([]);
});

it.each(['ann', '*'])('lists the jobs of %s only for an operator', (owner) => {
  expect(() => chooseOwner(createCaller('bob', 'submit'), owner)).toThrow('needs the scope operate');
  expect(chooseOwner(createCaller('bob', 'operate'), owner)).toBe(owner === '*' ? undefined : owner);
});
