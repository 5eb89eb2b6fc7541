import { Fault, type JobSpec, type ReplyOf, formatPartId, type relayFileRequest } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { StoppedError } from '@das/store-client';
import { FakeClock } from '@das/testing';
import { FileRelayClient } from './file-relay-client.js';

type Outcome = ReplyOf<typeof relayFileRequest>;

const job = parseJobId('j-1');
const attempt = { job, generation: 1, part: formatPartId('map', 0, 2, 0), attempt: 1 };
const answered = { outcome: 'answered', reply: { answer: 'done' } } as const;
const noRelay = () => Promise.reject(new Fault('SERVICE_UNAVAILABLE', 'no relay'));
const silence = new Promise<never>(() => undefined);

/** Sends one request. `relay` replies for all API nodes. */
function ask(relay: (node: string) => Outcome | Promise<Outcome>, copy: 'trial' | 'final' = 'trial') {
  const [clock, stop, ids] = [new FakeClock(), new AbortController(), new Set<string>()];
  let listener: (body: object) => void;
  const bus = {
    node: parseNodeId('lab-2'),
    connected: true,
    request: async (_: unknown, { id }: { id: string }, { node }: { node: string }) => {
      ids.add(id);
      return { body: await relay(node) };
    },
    subscribe: async (_: unknown, given: typeof listener) => ((listener = given), () => undefined),
  };
  const client = new FileRelayClient(bus as unknown as ServiceBus, clock, () => `${clock.monotonic()}`);
  const state: { result?: unknown } = {};
  void client
    .ask(
      { job, contact: 'node-1' } as JobSpec,
      { ...attempt, copy },
      { ask: 'apply', steps: 1, resultBytes: 1 },
      stop.signal,
    )
    .catch((error: unknown) => error)
    .then((result) => (state.result = result));
  async function readAfter(ms: number): Promise<unknown> {
    for (let passed = 0; passed < ms; passed += 100) await clock.advanceAsync(100);
    return state.result;
  }
  return { bus, stop, ids, readAfter, announce: (node: string) => listener({ job, node }) };
}

describe('FileRelayClient', () => {
  it('leaves a silent relay when another one announces the service, and keeps the ID of the request', async () => {
    const { ids, readAfter, announce } = ask((node) => (node === 'node-2' ? answered : silence));
    expect(await readAfter(500)).toBeUndefined();
    announce('node-2');
    expect(await readAfter(300)).toEqual(answered.reply);
    expect(ids.size).toBe(1);
  });

  it('returns the part 60 s after the last announcement of the service', async () => {
    const { readAfter, announce } = ask(noRelay);
    await readAfter(2_000);
    announce('node-1');
    expect(await readAfter(59_500)).toBeUndefined();
    expect(await readAfter(1_000)).toMatchObject({ failure: 'FILES_UNAVAILABLE' });
  });

  it('keeps the part while its own node is cut off, and then gives the service its full time', async () => {
    const { bus, readAfter } = ask(noRelay);
    bus.connected = false;
    expect(await readAfter(600_000)).toBeUndefined();
    bus.connected = true;
    expect(await readAfter(59_000)).toBeUndefined();
    expect(await readAfter(2_000)).toMatchObject({ failure: 'FILES_UNAVAILABLE' });
  });

  it('keeps the part for 5 minutes if no node in place can take it', async () => {
    const { readAfter, announce } = ask(noRelay, 'final');
    announce('node-1');
    expect(await readAfter(299_000)).toBeUndefined();
    expect(await readAfter(2_000)).toMatchObject({ failure: 'FILES_UNAVAILABLE' });
  });

  it('returns such a part after 60 s if the service has never been there, because no work is lost', async () =>
    expect(await ask(noRelay, 'final').readAfter(61_000)).toMatchObject({ failure: 'FILES_UNAVAILABLE' }));

  it('passes the refusal of its attempt on', async () =>
    expect(await ask(() => ({ outcome: 'staleAttempt' })).readAfter(200)).toMatchObject({ outcome: 'staleAttempt' }));

  it('stops waiting with its signal', async () => {
    const { stop, readAfter } = ask(() => silence);
    stop.abort();
    expect(await readAfter(200)).toBeInstanceOf(StoppedError);
  });
});
