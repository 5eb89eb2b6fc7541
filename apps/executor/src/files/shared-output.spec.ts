import { chownSync, linkSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JobId } from '@das/kernel';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SharedOutput } from './shared-output.js';

it('keeps all hard links of a file, although the first one gives it another owner', async () => {
  needs('root');
  const [path, owner] = [join(realpathSync(createTestFolder()), '.das-j'), 12_345];
  mkdirSync(path);
  let ids = 0;
  const output = new SharedOutput({ as: path, path }, () => String(ids++), 0o022);
  const item = join(await output.create(undefined), '0');
  mkdirSync(item);
  writeFileSync(join(item, 'a'), 'text');
  chownSync(join(item, 'a'), owner, owner);
  for (let link = 0; link < 20; link++) linkSync(join(item, 'a'), join(item, `b${link}`));
  const discarded: string[] = [];
  const part = { job: 'j' as JobId, kind: 'map', done: [{ from: 0, to: 1 }], bytesMax: 100, owner } as const;
  await output.collect({ ...part, onDiscarded: (name) => discarded.push(name) });
  expect(discarded).toEqual([]);
});
