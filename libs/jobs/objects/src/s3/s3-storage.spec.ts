import { once } from 'node:events';
import { type ServerResponse, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import process from 'node:process';
import { S3Client } from '@aws-sdk/client-s3';
import { startTestServer } from '@das/testing/http';
import { objectStorageContract } from '../testing/object-storage.contract.js';
import { S3Server } from '../testing/s3-server.js';
import { S3ObjectStorage, parseS3Url } from './s3-storage.js';

/**
 * URL of a real S3 server for these tests. It must have the bucket `das-test`, and its access keys must be in the usual variables of the
 * SDK.
 */
const { DAS_TEST_S3_URL: real } = process.env;
const server = new S3Server();
let storage: S3ObjectStorage;
beforeAll(async () => {
  const keys = { AWS_ACCESS_KEY_ID: 'k', AWS_SECRET_ACCESS_KEY: 's', AWS_REGION: 'us-east-1' };
  if (real === undefined) jest.replaceProperty(process, 'env', { ...process.env, ...keys });
  const endpoint = real ?? (await server.start());
  storage = new S3ObjectStorage({ bucket: 'das-test', prefix: `run-${process.pid}`, endpoint });
});
afterAll(async () => {
  jest.restoreAllMocks();
  if (real === undefined) await server.stop();
});

objectStorageContract('S3', () => storage);

describe('S3ObjectStorage', () => {
  it('reports an unreachable server as a fault that can be retried', async () => {
    const away = new S3ObjectStorage({ bucket: 'das-test', prefix: '', endpoint: 'http://127.0.0.1:1' });
    await expect(away.get('o-1', 0)).rejects.toMatchObject({
      code: 'OBJECTS_UNAVAILABLE',
      message: expect.stringContaining('s3://das-test'),
    });
  });

  it.each(['http://key:hu/sh@127.0.0.1:1', 'key:hu/sh@127.0.0.1:1', 'http://key:hush@127.0.0.1:1?a'])(
    'does not report the password in the endpoint %s',
    async (endpoint) => {
      const away = new S3ObjectStorage({ bucket: 'das-test', prefix: '', endpoint });
      await expect(away.get('o-1', 0)).rejects.toMatchObject({ message: expect.not.stringContaining('sh@') });
    },
  );

  it('stops waiting for a server that does not respond', async () => {
    const silent = createServer(() => undefined);
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    const endpoint = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const waiting = new S3ObjectStorage({ bucket: 'das-test', prefix: '', endpoint, timeoutMs: 50 });
    try {
      await expect(waiting.get('o-1', 0)).rejects.toMatchObject({ code: 'OBJECTS_UNAVAILABLE' });
    } finally {
      silent.closeAllConnections();
      silent.close();
    }
  });
});

describe('a busy S3 storage', () => {
  it.each([
    ['a page', 200, (stalled: S3ObjectStorage) => stalled.get('o-1', 0)],
    ['an error', 500, (stalled: S3ObjectStorage) => stalled.put('o-1', 0, new Uint8Array(1))],
    ['a list', 200, (stalled: S3ObjectStorage) => stalled.delete('o-1')],
  ])('gives up %s that stalls after its headers, and frees the connection', async (_, status, request) => {
    const endpoint = await startTestServer((__, response) =>
      response.writeHead(status, { 'content-length': 9 }).write('<'),
    );
    const stalled = new S3ObjectStorage({ bucket: 'das-test', prefix: '', endpoint, timeoutMs: 500 });
    // The last requests wait until others have ended.
    const outcomes = await Promise.allSettled(Array.from({ length: 60 }, () => request(stalled)));
    const reason = { code: 'OBJECTS_UNAVAILABLE', message: expect.stringContaining('no complete reply within 0.5 s') };
    expect(outcomes).toMatchObject(outcomes.map(() => ({ reason })));
  });

  it('gives the SDK only requests that it can send at once, because its timeout includes the wait for a socket', async () => {
    const send = jest.spyOn(S3Client.prototype, 'send');
    const held: ServerResponse[] = [];
    let received = 0;
    // The server replies only when every request of the SDK has arrived.
    const busy = createServer((_, response) => {
      held.push(response);
      if (++received === send.mock.calls.length) for (const waiting of held.splice(0)) waiting.end('x');
    });
    await once(busy.listen(0, '127.0.0.1'), 'listening');
    const endpoint = `http://127.0.0.1:${(busy.address() as AddressInfo).port}`;
    const storage = new S3ObjectStorage({ bucket: 'das-test', prefix: '', endpoint });
    try {
      const pages = await Promise.all(Array.from({ length: 120 }, (_, page) => storage.get('o-1', page)));
      expect(pages.every((page) => page?.length === 1)).toBe(true);
    } finally {
      send.mockRestore();
      busy.closeAllConnections();
      busy.close();
    }
  });
});

describe('parseS3Url', () => {
  it.each([
    ['s3://das', { bucket: 'das', prefix: '' }],
    ['s3://das.data/a/b/', { bucket: 'das.data', prefix: 'a/b' }],
    ['/srv/objects', undefined],
    ['s3://Das', undefined],
  ])('%s', (url, place) => expect(parseS3Url(url)).toEqual(place));
});
