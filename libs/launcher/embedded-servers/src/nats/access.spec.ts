import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createAuthority, createNatsKeys, recordRevokedKeys, toNatsKey } from '@das/authority';
import { createTestFolder } from '@das/testing/folder';
import { prepareNatsAccess } from './access.js';

const now = 1_800_000_000_000;

it('uses the configuration of the last start until one of its inputs changes', async () => {
  const folder = createTestFolder();
  const authority = await createAuthority(now);
  const prepare = async (used = authority) => {
    const access = await prepareNatsAccess(used, folder, now);
    return { access, key: await readFile(join(folder, 'bus.key'), 'utf8') };
  };
  let last = await prepare();
  const account = join(folder, 'accounts', `${toNatsKey(authority.nats.account)}.jwt`);
  await mkdir(join(folder, 'accounts'), { recursive: true });
  await writeFile(account, /resolver_preload \{ \w+: "(.*?)"/.exec(last.access)![1]!);
  expect(await prepare()).toEqual(last);
  for (const change of [
    () => writeFile(account, ''),
    () => recordRevokedKeys(folder, [createNatsKeys().natsKey]),
    () => rm(join(folder, 'bus.crt')),
  ]) {
    await change();
    const next = await prepare();
    expect(next.key).not.toBe(last.key);
    expect(await prepare()).toEqual((last = next));
  }
  expect((await prepare(await createAuthority(now))).key).not.toBe(last.key);
});
