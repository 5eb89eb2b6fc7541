/// <reference types="jest" />
import type { Type } from '@nestjs/common';
import { type BodyOf, type TokenScope, nodeAttributes } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { StoreEventLog, type MessageBus, type NatsMessageBus, TypedServiceBus, connectNats } from '@das/messaging';
import { type RunningService, SystemClock, createId, createLogger, startService } from '@das/platform';
import { FakeClock } from '@das/testing';
import request from 'supertest';
import { FakeStore } from './fake-store.js';
import { service } from '../service.js';
import { FakeExecutor, startFakeCluster } from './fakes.js';

interface NatsAddress {
  readonly url: string;
  readonly token: string;
}

export interface TestUser {
  readonly id: string;
  readonly token: string;
  readonly rest: ReturnType<typeof request.agent>;
}

type AuditLine = Readonly<Record<string, unknown>>;

/** The API of `node-1` over a NATS server, with fakes for all other services. */
export interface TestApi {
  readonly url: string;
  /** The clock of the API. It advances by {@link tickMs} in each tick, so it falls behind on a busy machine and causes no timeouts. */
  readonly clock: FakeClock;
  readonly store: FakeStore;
  readonly executor: FakeExecutor;
  readonly events: StoreEventLog;
  readonly bus: TypedServiceBus;
  /** Attributes that the API has published to membership since its start. */
  readonly attributes: readonly BodyOf<typeof nodeAttributes>[];
  /** Connection of a plain NATS client, which does not use message envelopes. */
  readonly plain: MessageBus;
  /** A client for the REST API that sends the token. */
  readonly rest: ReturnType<typeof request.agent>;
  /** Sends JSON over NATS like a client without message envelopes, and returns the reply. */
  ask<T>(subject: string, body: object | string): Promise<T>;
  /** Advances the clock without waiting until `work` has ended, for work that waits for a timer of the API. */
  passTimeFor<T>(work: PromiseLike<T>): Promise<T>;
  /** Creates a token, and a client that sends it. */
  createUser(user: string, scopes: TokenScope[], more?: object): Promise<TestUser>;
  /** Returns the audit lines of an action since the start. */
  listAudit(action: string): AuditLine[];
  leader: NodeId | undefined;
  close(): Promise<void>;
}

export const restToken = 'a-token-for-tests';
const tickMs = 10;

/**
 * Starts the API and the fakes before the tests of a file, and stops them afterwards. Use the returned object only in tests and hooks. Call
 * this function at the top of a `describe`.
 */
export function testApi(nats: () => NatsAddress, extensions: readonly Type[] = []): TestApi {
  const api = {} as TestApi;
  beforeAll(() => startTestApi(nats(), {}, api, extensions));
  afterAll(() => api.close?.());
  return api;
}

/**
 * Starts the API and the fakes.
 * @throws the error if the start fails. Everything is stopped then.
 */
export async function startTestApi(
  nats: NatsAddress,
  env: Record<string, string> = {},
  api: { leader?: NodeId | undefined } = {},
  extensions: readonly Type[] = [],
): Promise<TestApi> {
  const connection = await connectNats({ url: nats.url, token: nats.token, name: 'stand-ins' });
  const clock = new SystemClock();
  const bus = new TypedServiceBus(connection, { node: parseNodeId('node-1'), service: 'stand-in' }, clock, createId);
  api.leader = parseNodeId('node-1');
  const apiClock = new FakeClock(Date.now());
  const ticks = setInterval(() => apiClock.advance(tickMs), tickMs);
  let running: RunningService | undefined;
  const close = async (): Promise<void> => {
    await running?.close();
    clearInterval(ticks);
    await bus.close();
    await connection.close();
  };
  try {
    const store = await new FakeStore(bus).start();
    const executor = await new FakeExecutor(bus).start();
    await startFakeCluster(bus, () => api.leader);
    const attributes: BodyOf<typeof nodeAttributes>[] = [];
    await bus.subscribe(nodeAttributes, (told) => attributes.push(told));
    const events = new StoreEventLog(bus, clock, createId);
    const { log, listAudit } = createTestLog();
    const settings = { DAS_NODE: 'node-1', DAS_NATS_URL: nats.url, DAS_NATS_TOKEN: nats.token, DAS_TOKEN: restToken };
    // The server has no accounts. With this connection, a node with a credential still treats the senders as verified.
    const transport = env['DAS_CREDENTIAL_FILE'] === undefined ? {} : { transport: { bus: connection } };
    running = await startService(
      { ...service, extensions },
      { ...settings, ...env },
      { log, clock: apiClock, ...transport },
    );
    if (running.url === undefined) throw new Error('the API has no address');
    const { url } = running;
    const connect = (token: string) => request.agent(url).auth(token, { type: 'bearer' });
    const rest = connect(restToken);
    const createUser: TestApi['createUser'] = async (user, scopes, more) => {
      const { id, token } = (
        await rest
          .post('/v1/tokens')
          .send({ user, scopes, ...more })
          .expect(201)
      ).body as TestUser;
      return { id, token, rest: connect(token) };
    };
    const ask = async <T>(subject: string, body: object | string): Promise<T> => {
      const payload = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
      const reply = await connection.request({ subject, envelope: {}, payload }, { timeoutMs: 60_000 });
      return JSON.parse(Buffer.from(reply.payload).toString()) as T;
    };
    const fakes = { store, executor, events, bus, attributes, plain: connection };
    return Object.assign(api as { leader: NodeId | undefined }, {
      url,
      clock: apiClock,
      passTimeFor: <T>(work: PromiseLike<T>) => passTimeFor(work, apiClock, connection),
      rest,
      ask,
      createUser,
      listAudit,
      ...fakes,
      close,
    });
  } catch (error) {
    await close();
    throw error;
  }
}

/** Time by which the clock advances at once (ms). It is far below every timeout of the API. */
const stepMs = 50;

/** A round trip through NATS follows each step. So replies that are on their way arrive before their timeouts, on any machine. */
async function passTimeFor<T>(work: PromiseLike<T>, clock: FakeClock, connection: NatsMessageBus): Promise<T> {
  let hasEnded = false;
  const result = Promise.resolve(work).finally(() => (hasEnded = true));
  result.catch(() => undefined);
  while (!hasEnded) {
    await connection.connection.flush().catch(() => undefined);
    await clock.advanceAsync(stepMs);
  }
  return result;
}

/** Returns a log that prints errors, and keeps the audit lines. */
function createTestLog() {
  const audit: AuditLine[] = [];
  const write = (text: string): void => {
    const line = JSON.parse(text) as AuditLine;
    if (line['audit'] === true) audit.push(line);
    else process.stderr.write(text);
  };
  const log = createLogger({ node: 'node-1', service: service.name, level: 'error', destination: { write } });
  return { log, listAudit: (action: string) => audit.filter((line) => line['action'] === action) };
}

/** Parser for supertest that returns the body as text. */
export function asText(response: unknown, done: (error: Error | null, body: string) => void): void {
  const stream = response as NodeJS.ReadableStream;
  const chunks: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => chunks.push(Buffer.from(chunk)));
  stream.on('end', () => done(null, Buffer.concat(chunks).toString()));
  stream.on('error', (error: Error) => done(error, ''));
}
