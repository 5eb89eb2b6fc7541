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
const silence = new Promise<never>(() => undefined);

/** Sends one request. `relay` replies for all API nodes. */
function ask(relay: (node: string) => Outcome | Promise<Outcome>) {
  const [clock, stop, ids] = [new FakeClock(), new AbortController(), new Set<string>()];
  let listener: (body: object) => void;
  const bus = {
    node: parseNodeId('lab-2'),
    request: async (_: unknown, { id }: { id: string }, { node }: { node: string }) => {
      ids.add(id);
      return { body: await relay(node) };
    },
    subscribe: async (_: unknown, given: typeof listener) => ((listener = given), () => undefined),
  };
  const client = new FileRelayClient(bus as unknown as ServiceBus, clock, () => `${clock.monotonic()}`);
  const state: { result?: unknown } = {};
  void client
    .ask({ job, contact: 'node-1' } as JobSpec, attempt, { ask: 'apply', steps: 1 }, stop.signal)
    .catch((error: unknown) => error)
    .then((result) => (state.result = result));
  async function readAfter(ms: number): Promise<unknown> {
    for (let passed = 0; passed < ms; passed += 100) await clock.advanceAsync(100);
    return state.result;
  }
  return { stop, ids, readAfter, announce: (node: string) => listener({ job, node }) };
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
    const { readAfter, announce } = ask(() => Promise.reject(new Fault('SERVICE_UNAVAILABLE', 'no relay')));
    await readAfter(2_000);
    announce('node-1');
    expect(await readAfter(59_500)).toBeUndefined();
    expect(await readAfter(1_000)).toMatchObject({ failure: 'FILES_UNAVAILABLE' });
  });

  it('stops if the attempt is not live', async () =>
    expect(await ask(() => ({ outcome: 'staleAttempt' })).readAfter(200)).toBeInstanceOf(StoppedError));

  it('stops waiting with its signal', async () => {
    const { stop, readAfter } = ask(() => silence);
    stop.abort();
    expect(await readAfter(200)).toBeInstanceOf(StoppedError);
  });
});
