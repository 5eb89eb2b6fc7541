import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { ClusterClient } from '@das/api-client';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { startTestServer } from '@das/testing/http';
import { uploadObject } from './upload-object.js';

/** A clock whose timers fire at once. */
class ImpatientClock extends SystemClock {
  override callAfter(_: number, fire: () => void) {
    return super.callAfter(0, fire);
  }
}

describe('the upload of an object', () => {
  it.each([503, 408])('continues after the stored bytes if the node responds with status %s', async (status) => {
    const path = join(createTestFolder(), 'file');
    writeFileSync(path, 'abcdef');
    const bodies: string[] = [];
    const url = await startTestServer((request, response) => {
      if (request.method === 'HEAD') return response.writeHead(404, { 'das-stored': '4' }).end();
      return void text(request).then((body) => {
        response.writeHead(bodies.push(body) === 1 ? status : 201).end('{}');
      });
    });
    const client = new ClusterClient({ urls: [url], token: undefined }, new ImpatientClock());
    await uploadObject(client, { path, sha256: 'x', bytes: 6 }, new AbortController().signal);
    expect(bodies).toEqual(['abcdef', 'ef']);
  });
});
