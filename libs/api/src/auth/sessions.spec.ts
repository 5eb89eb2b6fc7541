import { Fault, type checkCredential, revokeCredential, type RequestOf } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';
import { createId } from '@das/platform';
import { MemoryResultStore } from '@das/store';
import { FakeClock } from '@das/testing';
import { SessionKeys } from './session-keys.js';
import { Sessions } from './sessions.js';

const hourMs = 3_600_000;
const keys = new SessionKeys(() => 'a token');

/** Returns the sessions of two nodes that share a store. */
function createCluster() {
  const clock = new FakeClock();
  const store = new MemoryResultStore(clock);
  const database = { isAway: false };
  const request = async (
    operation: typeof checkCredential | typeof revokeCredential,
    body: RequestOf<typeof revokeCredential>,
  ) => {
    if (database.isAway) throw new Fault('STORE_UNAVAILABLE', 'away');
    return {
      body: await (operation === revokeCredential ? store.revokeCredential(body) : store.checkCredential(body)),
    };
  };
  const createNode = () => new Sessions(clock, { request } as unknown as ServiceBus, createId, keys);
  return { clock, database, first: createNode(), second: createNode() };
}

describe('a ticket', () => {
  it('works once in the whole cluster', async () => {
    const { first, second } = createCluster();
    const ticket = first.createTicket(first.start('cluster'));
    expect(await first.isActive(await second.redeem(ticket), 'write')).toBe(true);
    for (const node of [first, second]) await expect(node.redeem(ticket)).rejects.toThrow('was already used');
  });

  it('expires after ten minutes', async () => {
    const { clock, first } = createCluster();
    const ticket = first.createTicket(first.start('cluster'));
    clock.advance(600_000);
    await expect(first.redeem(ticket)).rejects.toThrow('has expired');
  });

  it('cannot extend its session', async () => {
    const { clock, first, second } = createCluster();
    const session = first.start('cluster');
    clock.advance(12 * hourMs - 1);
    expect(await second.redeem(first.createTicket(session))).toEqual(session);
    const late = first.createTicket(session);
    clock.advance(1);
    await expect(second.redeem(late)).rejects.toThrow('has expired');
    expect(await second.isActive(session, 'read')).toBe(false);
  });

  it('is rejected if it is changed, comes from another cluster, or is a half of a session', async () => {
    const { clock, first } = createCluster();
    const credential = { id: 'a', until: clock.now() + hourMs };
    const forged = [
      first.createTicket(first.start('cluster')).replace('~', '~z'),
      new SessionKeys(() => 'another token').sign('ticket', credential, credential),
      keys.sign('secret', credential, credential),
      '.',
      `a~zzzzzzzzz.${'é'.repeat(43)}`,
    ];
    for (const text of forged) await expect(first.redeem(text)).rejects.toThrow('has expired');
  });
});

describe('a session', () => {
  it('needs its own cookie and its own secret', () => {
    const { first, second } = createCluster();
    const [session, other] = [first.start('cluster'), first.start('cluster')];
    const [cookie, secret] = [keys.sign('cookie', session), keys.sign('secret', session)];
    expect(second.find(secret, `a=b; das=${cookie}; c`)).toEqual(session);
    expect(second.find(cookie, `das=${cookie}`)).toBeUndefined();
    expect(second.find(secret, `das=${secret}`)).toBeUndefined();
    expect(second.find(secret, `das=${keys.sign('cookie', other)}`)).toBeUndefined();
  });

  it('ends on all nodes, together with its tickets', async () => {
    const { first, second } = createCluster();
    const session = first.start('cluster');
    const ticket = first.createTicket(session);
    await second.end(session);
    await expect(first.redeem(ticket)).rejects.toThrow('has expired');
    expect(await first.isActive(session, 'read')).toBe(false);
  });

  it('can only read while the database is unavailable, and only on a node that knows it as active', async () => {
    const { database, first, second } = createCluster();
    const ended = first.start('cluster');
    await first.end(ended);
    database.isAway = true;
    const session = first.start('cluster');
    expect([await first.isActive(session, 'read'), await first.isActive(ended, 'read')]).toEqual([true, false]);
    await expect(first.isActive(session, 'write')).rejects.toThrow('away');
    await expect(second.isActive(session, 'read')).rejects.toThrow('away');
    await expect(first.redeem(first.createTicket(first.start('cluster')))).rejects.toThrow('away');
  });
});
