// @tier fast
import { once } from 'node:events';
import { createServer } from 'node:http';
import { stripTypeScriptTypes } from 'node:module';
import type { AddressInfo } from 'node:net';
import { compileFunction } from 'node:vm';
import { listBlocks, readPage } from './page.js';

class Retry extends Error {
  constructor(
    message: string,
    readonly options: { readonly after: number },
  ) {
    super(message);
  }
}

const now = Date.parse('2027-03-01T12:00:00Z');
const { code } = listBlocks(readPage('docs/guides/integrate/nestjs-tenants.md'))[0]!;
const plain = stripTypeScriptTypes(code.replaceAll(/^(import .*|@.*|export )/gm, ''));
const names = { Retry, fetch, URLSearchParams, Date: { parse: Date.parse, now: () => now } };
const sender = compileFunction(`${plain}; return new Webhooks();`, Object.keys(names))(...Object.values(names)) as {
  send(webhook: { url: string; event: string }): Promise<void>;
};

const server = createServer((request, response) => {
  const { status = '200', ...headers } = Object.fromEntries(new URLSearchParams(request.url!.slice(1)));
  response.writeHead(Number(status), { ...headers, connection: 'close' }).end();
});
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(server.close(), 'close'));

function send(answer: Record<string, string>): Promise<void> {
  const { port } = server.address() as AddressInfo;
  return sender.send({ url: `http://127.0.0.1:${port}/?${String(new URLSearchParams(answer))}`, event: 'paid' });
}

describe('the webhook sender of the guide', () => {
  it('counts an event as sent only if the POST itself has succeeded', async () => {
    await send({ status: '204' });
    for (const status of ['301', '302', '303']) await expect(send({ status, location: '/' })).rejects.toThrow(status);
  });

  it.each([
    ['120', 120],
    ['Mon, 01 Mar 2027 12:10:00 GMT', 600],
    ['Mon, 01 Mar 2027 11:00:00 GMT', 1],
    ['172800', 86_400],
    ['soon', 30],
  ])('pauses within the limits of Retry for Retry-After: %s', async (header, after) => {
    await expect(send({ status: '429', 'retry-after': header })).rejects.toMatchObject({ options: { after } });
  });
});
