/// <reference types="jest" />
import { type BodyOf, nodeAttributes } from '@das/contracts';
import { type NodeId, parseNodeId } from '@das/kernel';
import { StoreEventLog, type MessageBus, TypedServiceBus, connectNats } from '@das/messaging';
import { type RunningService, SystemClock, createId, startService } from '@das/platform';
import request from 'supertest';
import { service } from '../service.js';
import { FakeStore } from './fake-store.js';
import { FakeExecutor, startFakeCluster } from './fakes.js';

interface NatsAddress {
  readonly url: string;
  readonly token: string;
}

/** The API of `node-1` over a NATS server, with fakes for all other services. */
export interface TestApi {
  readonly url: string;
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
  leader: NodeId | undefined;
  close(): Promise<void>;
}

export const restToken = 'a-token-for-tests';

/**
 * Starts the API and the fakes before the tests of a file, and stops them afterwards. Use the returned object only in tests and hooks. Call
 * this function at the top of a `describe`.
 */
export function testApi(nats: () => NatsAddress): TestApi {
  const api = {} as TestApi;
  beforeAll(() => startTestApi(nats(), {}, api));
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
): Promise<TestApi> {
  const connection = await connectNats({ ...nats, name: 'stand-ins' });
  const clock = new SystemClock();
  const bus = new TypedServiceBus(connection, { node: parseNodeId('node-1'), service: 'stand-in' }, clock, createId);
  api.leader = parseNodeId('node-1');
  let running: RunningService | undefined;
  const close = async (): Promise<void> => {
    await running?.close();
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
    running = await startService(service, {
      DAS_NODE: 'node-1',
      DAS_NATS_URL: nats.url,
      DAS_NATS_TOKEN: nats.token,
      DAS_TOKEN: restToken,
      DAS_LOG_LEVEL: 'error',
      ...env,
    });
    if (running.url === undefined) throw new Error('the API has no address');
    const rest = request.agent(running.url).auth(restToken, { type: 'bearer' });
    const ask = async <T>(subject: string, body: object | string): Promise<T> => {
      const payload = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
      const reply = await connection.request({ subject, envelope: {}, payload }, { timeoutMs: 10_000 });
      return JSON.parse(Buffer.from(reply.payload).toString()) as T;
    };
    const fakes = { store, executor, events, bus, attributes, plain: connection };
    return Object.assign(api as { leader: NodeId | undefined }, { url: running.url, rest, ask, ...fakes, close });
  } catch (error) {
    await close();
    throw error;
  }
}

/** Parser for supertest that returns the body as text. */
export function asText(response: unknown, done: (error: Error | null, body: string) => void): void {
  const stream = response as NodeJS.ReadableStream;
  const chunks: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => chunks.push(Buffer.from(chunk)));
  stream.on('end', () => done(null, Buffer.concat(chunks).toString()));
  stream.on('error', (error: Error) => done(error, ''));
}
