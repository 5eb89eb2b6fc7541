import { once } from 'node:events';
import { type Server, createServer, request as httpRequest } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PassThrough } from 'node:stream';
import { limits } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceContext } from '@das/platform';
import { FakeClock } from '@das/testing';
import type { INestApplication } from '@nestjs/common';
import type { Request } from 'express';
import { ArchiveLimiter } from '../body/code-part.js';
import { apiLimits } from '../shared/config.js';
import { onIdleBody, readUpload } from '../body/upload-body.js';
import { readJson } from '../body/body.js';
import { readMultipart } from '../body/multipart.js';
import { service } from '../service.js';

/**
 * A request whose body the test writes. The tested code calls `setTimeout`, which stores the callback as `rest`. The test calls `rest` to
 * simulate that no data has arrived for `idleMs`.
 */
class FakeRequest extends PassThrough {
  readonly headers = { 'content-type': 'multipart/form-data; boundary=x' };
  readonly complete = false;
  idleMs = 0;
  rest: () => void = () => undefined;

  setTimeout(ms: number, paused: () => void = () => undefined): void {
    this.idleMs = ms;
    this.rest = paused;
  }
  get asRequest(): Request {
    return this as unknown as Request;
  }
}

const configure = (server: Server, clock: Clock): void =>
  void service.configureHttp?.(
    { getHttpServer: () => server } as INestApplication,
    { clock, env: {} } as ServiceContext,
  );

describe('an idle body', () => {
  it('ends an upload with the reason, and the connection stays open for the response', async () => {
    const request = new FakeRequest();
    const upload = readUpload(request.asRequest);
    request.write('first');
    expect(String((await upload.next()).value)).toBe('first');
    const next = upload.next();
    request.rest();
    await expect(next).rejects.toMatchObject({ status: 408, message: expect.stringContaining('for 10 minutes') });
    expect(request.destroyed).toBe(false);
  });

  it('reports an upload whose connection was closed, even before the first read', async () => {
    const request = new FakeRequest();
    request.destroy();
    await once(request, 'close');
    await expect(readUpload(request.asRequest).next()).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
  });

  it('fails an upload when it has been idle for as long as the store keeps idle uploads, and reports the reason', async () => {
    const request = new FakeRequest();
    const part = (name: string) => `--x\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n`;
    request.write(`${part('code')}def map(item): pass\r\n${part('input')}1\n2\n`);
    const { input } = await readMultipart(request.asRequest, () => () => undefined, new FakeClock());
    expect(request.idleMs).toBe(limits.uploadIdleMs);
    request.rest();
    const read = async () => {
      for await (const _ of input ?? []);
    };
    await expect(read()).rejects.toMatchObject({
      code: 'JOB_ENDED',
      message: 'the upload paused for more than 10 minutes, so its job was deleted',
    });
  });

  it.each([
    ['pauses', [], apiLimits.codeIdleMs, 'stopped arriving for 15 s'],
    ['continues too slowly', Array(40).fill(10_000), apiLimits.codeMs, 'were not complete after 300 s'],
  ])('releases the slot of its archive if the part `code` %s', async (_, pauses: number[], ms, reason) => {
    const request = new FakeRequest();
    const limiter = new ArchiveLimiter();
    const clock = new FakeClock();
    const before = Array.from({ length: apiLimits.archivesMax - 1 }, (_, at) => limiter.enter(`user-${at}`));
    const read = readMultipart(request.asRequest, () => limiter.enter('ann'), clock);
    const refused = expect(read).rejects.toMatchObject({
      code: 'BODY_TIMEOUT',
      message: expect.stringContaining(reason),
    });
    request.write(`--x\r\nContent-Disposition: form-data; name="code"\r\n\r\nPK\x03\x04${'.'.repeat(600)}`);
    await clock.advanceAsync(0);
    expect(() => limiter.enter('ann')).toThrow('is already receiving');
    for (const pauseMs of pauses) {
      await clock.advanceAsync(pauseMs);
      request.write('.'.repeat(100));
    }
    await clock.advanceAsync(apiLimits.codeIdleMs);
    await refused;
    expect(clock.monotonic()).toBeGreaterThanOrEqual(ms);
    limiter.enter('ann');
    expect({ beforeLength: before.length, pending: clock.pending }).toEqual({
      beforeLength: apiLimits.archivesMax - 1,
      pending: 0,
    });
  });

  it('has no timeout after it is complete', async () => {
    const request = new FakeRequest();
    onIdleBody(request.asRequest, () => undefined);
    const ended = new Promise((resolve) => request.once('end', resolve));
    request.end('{}');
    request.resume();
    await ended;
    expect(request.idleMs).toBe(0);
  });

  it('is the only reason for a timeout, because Node.js does not limit the total time of an upload', () => {
    const server = createServer();
    expect(server.requestTimeout).toBeGreaterThan(0);
    configure(server, new FakeClock());
    expect(server.requestTimeout).toBe(0);
    expect(server.headersTimeout).toBeGreaterThan(0);
    expect(server.keepAliveTimeout).toBeGreaterThan(60_000);
  });
});

describe('an unread body', () => {
  it('is discarded for a limited time after the response, then the connection is closed', async () => {
    const clock = new FakeClock();
    const server = createServer();
    configure(server, clock);
    const answered = new Promise<void>((resolve) => {
      server.on('request', (_, response) => response.once('finish', resolve).end('live'));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const client = httpRequest({ host: '127.0.0.1', port, headers: { 'content-length': 1_000_000 } });
    try {
      client.on('error', () => undefined).write('x');
      const [response] = (await once(client, 'response')) as [NodeJS.ReadableStream];
      response.on('error', () => undefined).resume();
      await answered;
      clock.advance(apiLimits.discardMs - 1);
      client.write('x');
      expect(client.destroyed).toBe(false);
      expect(clock.pending).toBe(1);
      const closed = once(client, 'close');
      clock.advance(1);
      await closed;
    } finally {
      client.destroy();
      await new Promise((resolve) => server.close(resolve));
    }
    expect(clock.pending).toBe(0);
  });
});

describe('a JSON body', () => {
  const read = (request: FakeRequest, clock = new FakeClock()) => {
    const body = readJson(request.asRequest, clock, 10);
    body.catch(() => undefined);
    return { body, clock };
  };

  it('is rejected if it is incomplete after a minute, and the rest can still be discarded', async () => {
    const request = new FakeRequest();
    const { body, clock } = read(request);
    for (let s = 0; s < apiLimits.bodyMs / 1_000; s += 20) {
      request.write('1');
      await clock.advanceAsync(20_000);
    }
    await expect(body).rejects.toMatchObject({
      code: 'BODY_TIMEOUT',
      message: 'the body was not complete after 60 s',
    });
    expect(request.destroyed).toBe(false);
    const ended = once(request.resume(), 'end');
    request.end('1'.repeat(100_000));
    await ended;
  });

  it.each([
    ['is too large', (request: FakeRequest) => void request.end('1'.repeat(11)), { code: 'PAYLOAD_TOO_LARGE' }],
    ['breaks off', (request: FakeRequest) => void request.destroy(), { code: 'REQUEST_INVALID' }],
    ['fails', (request: FakeRequest) => void request.destroy(new Error('aborted')), { code: 'REQUEST_INVALID' }],
  ])('is rejected if it %s, and its timer is stopped', async (_, act, fault) => {
    const request = new FakeRequest();
    const { body, clock } = read(request);
    act(request);
    await expect(body).rejects.toMatchObject(fault);
    expect(clock.pending).toBe(0);
  });

  it('has no timer after it is complete', async () => {
    const request = new FakeRequest();
    const { body, clock } = read(request);
    request.end('{"a":1}');
    expect(await body).toEqual({ a: 1 });
    expect(clock.pending).toBe(0);
  });
});
