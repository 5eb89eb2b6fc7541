import { formatPartId } from '@das/contracts';
import type { FileReply, FileRequest } from '@das/contracts/file-protocol';
import { parseJobId } from '@das/kernel';
import { StoppedError } from '@das/store-client';
import { FakeClock, flushPromises } from '@das/testing';
import { FakeDialer, createSocketPair } from '../testing/streams.js';
import { FileLink } from './file-link.js';
import { ApiRoutes, type Dialing } from './dialer.js';

const attempt = { job: parseJobId('j-1'), generation: 1, part: formatPartId('map', 0, 2, 0), attempt: 1 };
const done = { answer: 'done' } as const;
const toEnd = (step: number): FileRequest => ({ ask: 'end', step, changes: [], pieces: [] });

function createLink(outcome?: Dialing, isFinal = false) {
  const clock = new FakeClock();
  const seen: unknown[] = [];
  const results: unknown[] = [];
  const onDropped = jest.fn();
  const job = { isEnding: false };
  const service = { answer: (): FileReply | Promise<FileReply> => done };
  const dialer = new FakeDialer(
    clock,
    ({ request }) => (seen.push('step' in request && request.step), service.answer()),
  );
  dialer.outcome = outcome;
  const link = new FileLink(dialer, clock);
  const detach = link.attach({ attempt, isFinal, isJobEnding: () => job.isEnding, onDropped });
  const ask = (step = 1) =>
    void link.ask(toEnd(step), attempt).then(
      (reply) => results.push(reply),
      (error: unknown) => results.push(error),
    );
  async function readAfter(ms: number): Promise<unknown[]> {
    for (let passed = 0; passed < ms; passed += 250) await clock.advanceAsync(250);
    await flushPromises();
    return results;
  }
  return { link, job, dialer, service, seen, onDropped, detach, ask, readAfter };
}

describe('a stream', () => {
  it('is replaced when it falls silent, and the new one gets the open requests in their order', async () => {
    const { dialer, seen, ask, readAfter } = createLink();
    ask(1);
    await readAfter(250);
    dialer.canPass = false;
    for (const step of [2, 3]) ask(step);
    expect(await readAfter(5_000)).toEqual([done]);
    dialer.outcome = { outcome: 'again' };
    await readAfter(4_000);
    dialer.canPass = true;
    dialer.outcome = undefined;
    expect(await readAfter(1_000)).toEqual([done, done, done]);
    expect(seen).toEqual([1, 2, 3]);
  });

  it('stays while the service works on an answer, also if the job is ending, and its lease is extended', async () => {
    const { job, dialer, service, ask, readAfter } = createLink();
    job.isEnding = true;
    service.answer = () => new Promise(() => undefined);
    ask();
    expect(await readAfter(70_000)).toEqual([]);
    expect(dialer.servers.length).toBe(1);
    expect(dialer.extended.length).toBe(9);
  });

  it('gets no lease and no repeated request after its attempt has ended', async () => {
    const { dialer, service, detach, ask, readAfter } = createLink();
    service.answer = () => new Promise(() => undefined);
    ask();
    await readAfter(250);
    detach();
    expect(await readAfter(30_000)).toEqual([expect.any(StoppedError)]);
    expect(dialer.extended).toEqual([]);
  });

  it.each<[string, Buffer]>([
    ['a frame is too large', Buffer.from('ffffffff00000000', 'hex')],
    ['a reply does not fit its schema', Buffer.from('\x08\0\0\0\0\0\0\0{"id":1}')],
  ])('is not repeated after the violation "%s"', async (violation, bytes) => {
    const [socket, hostile] = createSocketPair();
    const { ask, readAfter } = createLink({ outcome: 'opened', socket });
    ask();
    hostile.write(bytes);
    const error = { failure: 'WORKSPACE_UNAVAILABLE', message: expect.stringContaining(violation) };
    expect(await readAfter(250)).toMatchObject([error]);
  });
});

describe('without a stream, a node', () => {
  const unavailable = [{ failure: 'FILES_UNAVAILABLE' }];

  it('returns the part after 60 s, and names the address that it cannot reach', async () => {
    const { ask, readAfter } = createLink({ outcome: 'failed', problem: 'lab-2 cannot reach https://a' });
    ask();
    expect(await readAfter(59_000)).toEqual([]);
    expect(await readAfter(2_500)).toMatchObject([{ message: expect.stringMatching(/60 s: lab-2 cannot reach/) }]);
  });

  it('keeps the part while it is cut off, and then gives the service its full time', async () => {
    const { dialer, ask, readAfter } = createLink({ outcome: 'again' });
    dialer.isCutOff = true;
    ask();
    expect(await readAfter(90_000)).toEqual([]);
    dialer.isCutOff = false;
    expect(await readAfter(59_000)).toEqual([]);
    expect(await readAfter(2_500)).toMatchObject(unavailable);
  });

  it.each([
    [true, 299_000],
    [false, 59_000],
  ])('keeps a part that no local node can take (the service has been there: %s) for %d ms', async (hasHeard, ms) => {
    const { dialer, ask, readAfter } = createLink({ outcome: 'again' }, true);
    dialer.hasReachedService = hasHeard;
    ask();
    expect(await readAfter(ms)).toEqual([]);
    expect(await readAfter(2_500)).toMatchObject(unavailable);
  });

  it('gives up a part after 5 s if its job is ending', async () => {
    const { job, onDropped, ask, readAfter } = createLink({ outcome: 'again' }, true);
    ask();
    job.isEnding = true;
    expect(await readAfter(4_500)).toEqual([]);
    expect(await readAfter(2_000)).toEqual([expect.any(StoppedError)]);
    expect(onDropped.mock.calls.length).toBe(1);
  });

  it('passes on that its attempt is stale', async () => {
    const { onDropped, ask, readAfter } = createLink({ outcome: 'staleAttempt' });
    ask();
    expect(await readAfter(250)).toMatchObject([{ outcome: 'staleAttempt' }]);
    expect(onDropped.mock.calls.length).toBe(1);
  });

  it('passes on a refusal of the whole service', async () => {
    const { ask, readAfter } = createLink({ outcome: 'refused', refusal: { kind: 'untrusted' } });
    ask();
    expect(await readAfter(250)).toEqual([{ answer: 'refused', refusal: { kind: 'untrusted' } }]);
  });
});

it('tries the address of the rendezvous, and then the one of the invitation', () => {
  const routes = new ApiRoutes(['https://joined'], undefined);
  const tried = [1, 2, 3].map(() => [routes.choose('https://rendezvous'), routes.reportFailure()][0]);
  expect(tried).toEqual(['https://rendezvous', 'https://joined', 'https://rendezvous']);
});
