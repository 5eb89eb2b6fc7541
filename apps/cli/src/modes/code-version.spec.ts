import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256 } from '@das/bundles';
import type { Origin } from '@das/contracts';
import { createManifest } from '@das/local-workspaces/testing';
import { createTestFolder } from '@das/testing/folder';
import { recallCodeAt } from './code-version.js';

describe('recallCodeAt', () => {
  const codeFolder = createTestFolder();
  const path = join(codeFolder, 'job.py');
  const code = { language: 'python' as const, filename: 'job.py', digest: sha256('old\n') };
  const origin: Origin = {
    client: 'me',
    folder: codeFolder,
    sources: [{ role: 'script', folder: codeFolder, path: 'job.py', readAt: 1 }],
  };
  const recall = (codeAt: number | undefined, from?: Origin) =>
    recallCodeAt(createManifest({ code, codeFolder, codeAt }), from);

  it('keeps the time of the old job after an edit, also if only its origin has that time', async () => {
    writeFileSync(path, 'new\n');
    expect(await recall(2)).toBe(2);
    expect(await recall(2, origin)).toBe(2);
    expect(await recall(undefined, origin)).toBe(1);
  });

  it('ignores a script that was saved again with the same text', async () => {
    writeFileSync(path, 'old\n');
    expect(await recall(2, origin)).toBeUndefined();
  });

  it('ignores a file that is older than the job, even if the client has converted its CRLF to LF', async () => {
    writeFileSync(path, 'old\r\n');
    expect(await recall(Math.floor(statSync(path).ctimeMs))).toBeUndefined();
  });

  it('counts a missing script as changed only if it came from a file', async () => {
    rmSync(path, { force: true });
    expect(await recall(2, origin)).toBe(2);
    expect(await recall(2)).toBeUndefined();
  });
});
