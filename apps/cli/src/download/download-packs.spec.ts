import { readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { sha256 } from '@das/bundles';
import { ClusterClient } from '@das/api-client';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { downloadFiles } from './download-files.js';

const object = sha256('onetwo');
const files = [
  { path: 'a', bytes: 3, sha256: sha256('one'), pack: { object, offset: 0 }, executable: true },
  { path: 'empty', bytes: 0, sha256: sha256('') },
  { path: 'sub/b', bytes: 3, sha256: sha256('two'), pack: { object, offset: 3 } },
];

describe('the download of files in packs', () => {
  let folder: string;
  /** The next replies for the pack. The connection breaks after an incomplete reply. */
  let replies: string[];
  let download: () => Promise<unknown>;
  beforeEach(async () => {
    folder = createTestFolder();
    const url = await startTestServer((request, response) => {
      if (!request.url?.startsWith('/v1/objects/')) return response.end(JSON.stringify({ files }));
      const reply = replies.shift() ?? 'unused';
      if (reply === 'missing')
        return response
          .writeHead(404, { 'content-type': 'application/problem+json' })
          .end(JSON.stringify({ type: '', title: '', status: 404, code: 'OBJECT_NOT_FOUND', detail: 'not stored' }));
      response.writeHead(200, { 'content-length': 6 });
      return reply.length === 6 ? response.end(reply) : response.write(reply, () => response.destroy());
    });
    const client = new ClusterClient({ urls: [url], token: undefined }, new SystemClock());
    const place = { job: 'j', folder: '.', cwd: folder, overwrite: false, reportError: () => undefined };
    download = () => downloadFiles({ ...place, client, signal: new AbortController().signal });
  });
  const read = () => files.map(({ path }) => readFileSync(join(folder, path), 'utf8'));

  it('names a file whose pack the cluster lacks', async () => {
    replies = ['missing'];
    await expect(download()).rejects.toThrow('the cluster no longer has the content of a');
  });

  it('requests a pack once, and again only if its connection breaks or one of its files is missing', async () => {
    replies = ['on', 'onetwo'];
    await download();
    await download();
    expect(read()).toEqual(['one', '', 'two']);
    expect(statSync(join(folder, 'a')).mode & 0o100).toBe(0o100);
    rmSync(join(folder, 'sub/b'));
    replies = ['onetwo'];
    await download();
    expect(read()).toEqual(['one', '', 'two']);
  });

  it('saves no damaged file', async () => {
    replies = ['onetwX'];
    await expect(download()).rejects.toThrow('the download of sub/b was damaged');
    expect(readdirSync(folder).filter((name) => name !== 'empty')).toEqual(['a']);
  });
});
