import { Fault, sessionLimits } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';
import { type CommonSettings, CredentialFile, hashToken } from '@das/platform';
import { storeOperationNames, storeOperations } from '@das/store-core/testing';
import { MemoryResultStore } from '@das/store-core/testing';
import { FakeClock } from '@das/testing';
import { SessionsService } from './sessions.service.js';

const tokenHash = hashToken('a token');

/** Returns the sessions of two nodes that share a store. */
async function createCluster(mode: 'secured' | 'private' = 'secured') {
  const clock = new FakeClock();
  const store = new MemoryResultStore(clock);
  await store.setClusterToken(tokenHash);
  const database = { isAway: false };
  const request = async (operation: unknown, body: never) => {
    if (database.isAway) throw new Fault('STORE_UNAVAILABLE', 'away');
    const name = storeOperationNames.find((known) => storeOperations[known].operation === operation)!;
    return { body: await store[name](body, new Uint8Array()) };
  };
  const credential = { current: {} } as CredentialFile;
  const common = { DAS_LOOPBACK: String(mode !== 'secured') } as CommonSettings;
  const createNode = () => new SessionsService(clock, { request } as unknown as ServiceBus, credential, common);
  return { clock, database, first: createNode(), second: createNode() };
}

describe('a ticket', () => {
  it('works once in the whole cluster', async () => {
    const { first, second } = await createCluster();
    const ticket = await first.createTicket(tokenHash);
    expect(await first.findTokenId(await second.start({ ticket }), 'write')).toBe('cluster');
    for (const node of [first, second]) await expect(node.start({ ticket })).rejects.toThrow('was already used');
  });

  it('expires after ten minutes', async () => {
    const { clock, first } = await createCluster();
    const ticket = await first.createTicket(tokenHash);
    clock.advance(600_000);
    await expect(first.start({ ticket })).rejects.toThrow('has expired');
  });
});

describe('a session', () => {
  it('cannot be started by a node that has not seen the token', async () => {
    const { first } = await createCluster();
    await expect(first.start({ tokenHash: hashToken('a guess') })).rejects.toThrow('does not list this token');
    await expect(first.createTicket(hashToken('a guess'))).rejects.toThrow('does not list this token');
  });

  it('needs its own cookie and its own secret', async () => {
    const { first } = await createCluster();
    const session = await first.start({ tokenHash });
    const { cookie, secret } = await first.start({ tokenHash });
    for (const half of [{ cookie }, { secret }])
      expect(await first.findTokenId({ ...session, ...half }, 'read')).toBeUndefined();
  });

  it('ends on all nodes', async () => {
    const { first, second } = await createCluster();
    const session = await first.start({ tokenHash });
    await second.end(session);
    expect(await first.findTokenId(session, 'read')).toBeUndefined();
  });

  it('of a private cluster is valid only in the process that has started it, like its ticket', async () => {
    const { first, second } = await createCluster('private');
    const session = await first.start({ tokenHash });
    expect(await first.findTokenId(session, 'write')).toBe('cluster');
    expect(await second.findTokenId(session, 'read')).toBeUndefined();
    expect(second.explainEnd(session).isOfOtherProcess).toBe(true);
    await first.end(session);
    expect(first.explainEnd(session)).toEqual({ isOfOtherProcess: false, tokenId: 'cluster' });
    await expect(second.start({ ticket: await first.createTicket(tokenHash) })).rejects.toThrow('has expired');
  });

  it('can only read while the database is unavailable, and only on a node that knows it as valid', async () => {
    const { clock, database, first, second } = await createCluster();
    const session = await first.start({ tokenHash });
    const ended = await first.start({ tokenHash });
    await first.end(ended);
    database.isAway = true;
    expect(await first.findTokenId(session, 'read')).toBe('cluster');
    expect(await first.findTokenId(ended, 'read')).toBeUndefined();
    await expect(first.findTokenId(session, 'write')).rejects.toThrow('away');
    await expect(second.findTokenId(session, 'read')).rejects.toThrow('away');
    clock.advance(sessionLimits.sessionMs);
    expect(await first.findTokenId(session, 'read')).toBeUndefined();
  });
});
