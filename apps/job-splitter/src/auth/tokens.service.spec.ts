import type { ServiceBus } from '@das/messaging';
import type { CommonSettings } from '@das/platform';
import { FakeClock } from '@das/testing';
import { TokensService } from './tokens.service.js';

const id = 'abcdefghij';

/** Returns a node that has accepted a token. A test then changes `token` and `store`. */
async function createNode(expiresAt?: number) {
  const clock = new FakeClock();
  const token = { id, user: 'ann', scopes: ['read'], state: 'valid', expiresAt };
  const store = { isAway: false };
  const listeners: (() => void)[] = [];
  const bus = {
    async request() {
      if (store.isAway) throw new Error('the store is away');
      return { body: { token: { ...token }, now: 0 } };
    },
    subscribe: async (_: unknown, listener: () => void) => listeners.push(listener),
  };
  const tokens = new TokensService(clock, bus as unknown as ServiceBus, {} as CommonSettings);
  await tokens.onModuleInit();
  await tokens.checkId(id);
  return { clock, tokens, token, store, announce: () => listeners.forEach((listener) => listener()) };
}

it('refuses a revoked token at once after the announcement', async () => {
  const { tokens, token, announce } = await createNode();
  token.state = 'revoked';
  announce();
  await expect(tokens.checkId(id)).rejects.toThrow('was revoked');
});

it('refuses a revoked token after a minute if the announcement is lost', async () => {
  const { tokens, token, clock } = await createNode();
  token.state = 'revoked';
  clock.advance(59_999);
  expect(await tokens.checkId(id)).toMatchObject({ user: 'ann' });
  clock.advance(1);
  await expect(tokens.checkId(id)).rejects.toThrow('was revoked');
});

it('accepts a known token for ten minutes while the store is away, and no longer', async () => {
  const { tokens, store, clock } = await createNode();
  store.isAway = true;
  clock.advance(599_999);
  expect(await tokens.checkId(id)).toMatchObject({ user: 'ann' });
  clock.advance(1);
  await expect(tokens.checkId(id)).rejects.toThrow('the store is away');
});

it('does not rely on a reply from before a revocation while the store is away', async () => {
  const { tokens, store, clock, announce } = await createNode();
  store.isAway = true;
  clock.advance(60_000);
  const check = tokens.checkId(id);
  announce();
  await expect(check).rejects.toThrow('the store is away');
});

it('lets a cached token expire', async () => {
  const { tokens, clock } = await createNode(100);
  clock.advance(100);
  await expect(tokens.checkId(id)).rejects.toThrow('has expired');
});
