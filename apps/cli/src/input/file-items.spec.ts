import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { ClusterClient } from '@das/api-client';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { JobFiles } from './file-items.js';

describe('an input file', () => {
  it('is rejected if it changes after its digest was computed, and the error names the file', async () => {
    const folder = createTestFolder();
    const path = join(folder, 'scan.tif');
    writeFileSync(path, Buffer.alloc(100_000, 'a'));
    const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      const body = await buffer(request);
      if (request.method === 'POST') {
        // At this point, the client has computed the digest, but has not sent the content.
        writeFileSync(path, Buffer.alloc(100_000, 'b'));
        response.end(body);
        return;
      }
      const isRight = request.url?.endsWith(createHash('sha256').update(body).digest('hex')) === true;
      const problem = { type: 'about:blank', title: 'x', status: 422, detail: 'x', code: 'OBJECT_MISMATCH' };
      response.writeHead(isRight ? 201 : 422).end(JSON.stringify(problem));
    };
    const url = await startTestServer((request, response) => void respond(request, response));
    const client = new ClusterClient({ urls: [url], token: undefined }, new SystemClock());
    const sending = new JobFiles([{ name: 'scan.tif', path }], '--files').send(client, new AbortController().signal);
    await expect(sending).rejects.toThrow('scan.tif changed while it was being sent');
  });
});
