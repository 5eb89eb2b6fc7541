import type { ServiceBus } from '@das/messaging';
import type { CommonSettings } from '@das/platform';
import { FakeClock } from '@das/testing';
import { Tokens } from './tokens.js';

const id = 'abcdefghij';

/** Returns a node that has accepted a token, which another node has revoked since then. */
async function createStaleNode() {
  const [clock, token] = [new FakeClock(), { id, user: 'ann', scopes: ['read'], state: 'valid' }];
  const listeners: (() => void)[] = [];
  const bus = {
    request: async () => ({ body: { token: { ...token }, now: 0 } }),
    subscribe: async (_: unknown, listener: () => void) => listeners.push(listener),
  };
  const tokens = new Tokens(clock, bus as unknown as ServiceBus, {} as CommonSettings);
  await tokens.onModuleInit();
  await tokens.checkId(id);
  token.state = 'revoked';
  return { clock, tokens, announce: () => listeners.forEach((listener) => listener()) };
}

it('refuses a revoked token at once after the announcement', async () => {
  const { tokens, announce } = await createStaleNode();
  announce();
  await expect(tokens.checkId(id)).rejects.toThrow('was revoked');
});

it('refuses a revoked token after a minute if the announcement is lost', async () => {
  const { tokens, clock } = await createStaleNode();
  clock.advance(59_999);
  expect(await tokens.checkId(id)).toMatchObject({ user: 'ann' });
  clock.advance(1);
  await expect(tokens.checkId(id)).rejects.toThrow('was revoked');
});
