import { FakeClock } from '@das/testing';
import type { Context } from '../../context.js';
import type { StartOptions } from '../up/up-options.js';
import { requestCredential } from './request-credential.js';

const invitation = { url: 'https://127.0.0.1:1', id: 'a', token: 'b', pin: 'c' };
const keys = { name: 'w', natsKey: '', certificateRequest: '' };

/** Returns the error of a request to a closed port, or else the first line that it prints. */
const join = (env: object): Promise<unknown> =>
  new Promise((say) => {
    const context = { options: {}, io: { env }, say, clock: new FakeClock() } as unknown as Context<StartOptions>;
    requestCredential(context, invitation, keys, { labels: {}, slots: 1 }).catch(say);
  });

describe('das join without a cluster', () => {
  it('fails at once for a person', async () => expect(await join({})).toMatchObject({ code: 'START_FAILED' }));

  it('waits in a container', async () =>
    expect(await join({ DAS_CONNECT_TIMEOUT_MS: '0' })).toMatch(/^no cluster at .*; trying again$/));
});
