// @tier ci
// @isolated It replaces a module.
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNatsKeys, listRevokedKeys, revokeNatsKeys } from '@das/authority';
import { getAuthorityFile, secureHome } from '@das/cluster-home';
import { SystemClock } from '@das/platform/basics';
import { prepareNatsAccess, startNatsServer } from '@das/embedded-servers';
import { needs } from '@das/testing/run';
import { SharedAuthority } from './shared-authority.js';

jest.mock('@das/authority', () => {
  const actual = jest.requireActual<typeof import('@das/authority')>('@das/authority');
  return { ...actual, listRevokedKeys: jest.fn(actual.listRevokedKeys) };
});

it('checks only changed accounts, and revokes a key again if an account without it has replaced the stored one', async () => {
  needs('nats');
  const home = await mkdtemp(join(tmpdir(), 'das-shared-'));
  const clock = new SystemClock();
  const authorityFile = getAuthorityFile(home, {});
  const accounts = join(home, 'nats', 'accounts');
  const authority = await secureHome(home, {}, clock.now());
  const renderAccess = (dir: string) => prepareNatsAccess(authority, dir, clock.now());
  const server = await startNatsServer({ dir: join(home, 'nats'), renderAccess });
  try {
    const { natsKey } = createNatsKeys();
    const shared = new SharedAuthority({ home, authorityFile, natsUrl: server.url, clock });
    await revokeNatsKeys(authority, [natsKey], { url: server.url }, clock.now());
    await shared.restoreRevocations();
    await shared.restoreRevocations();
    jest.mocked(listRevokedKeys).mockClear();
    await shared.restoreRevocations();
    expect(listRevokedKeys).not.toHaveBeenCalled();
    // The server starts as if it were a machine that has never heard of the key.
    const record = join(home, 'nats', 'revoked');
    const aside = join(home, 'aside');
    await rm(accounts, { recursive: true });
    await rename(record, aside);
    await server.restart();
    await rename(aside, record);
    expect(await listRevokedKeys(authority, accounts)).toEqual([]);
    await shared.restoreRevocations();
    expect(await listRevokedKeys(authority, accounts)).toEqual([natsKey]);
  } finally {
    await server.stop();
    await rm(home, { recursive: true });
  }
});
