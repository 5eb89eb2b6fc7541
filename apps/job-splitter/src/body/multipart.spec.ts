import { PassThrough } from 'node:stream';
import { FakeClock } from '@das/testing';
import type { Request } from 'express';
import { readMultipart } from './multipart.js';

const formatPart = (name: string): string => `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n`;

describe('a multipart request', () => {
  // Node.js discards the unread bytes of a request whose client has left, even if all of them have arrived.
  it.each([false, true])('fails if its connection closes before it is read, with complete: %s', async (complete) => {
    const headers = { 'content-type': 'multipart/form-data; boundary=b' };
    const request = Object.assign(new PassThrough(), { headers, complete, setTimeout: () => undefined });
    request.write(`${formatPart('spec')}{}\r\n${formatPart('input')}1\n2\n`);
    const { input } = await readMultipart(request as unknown as Request, () => () => undefined, new FakeClock());
    const readAll = async (): Promise<void> => {
      for await (const { bytes } of input!) for await (const _ of bytes) request.destroy();
    };
    await expect(readAll()).rejects.toThrow('the connection was closed');
  });
});
