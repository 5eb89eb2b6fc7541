import type { FilePoll, FileReply, RelayedRequest } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { PollLoop } from './poll-loop.js';

const done: FileReply = { answer: 'done' };
const large: FileReply = { answer: 'read', blocks: [{ content: 'A'.repeat(1_400_000) }] };
const final = new Error('refused');

function start() {
  const [clock, stop] = [new FakeClock(), new AbortController()];
  const polls: { body: FilePoll; signal: AbortSignal; end(result: string[] | Error): void }[] = [];
  const answers: ((reply: FileReply) => void)[] = [];
  const poll = (body: FilePoll, signal: AbortSignal) =>
    new Promise<RelayedRequest[]>((resolve, reject) => {
      const end = (result: string[] | Error): void =>
        Array.isArray(result) ? resolve(result.map((id) => ({ id }) as RelayedRequest)) : reject(result);
      polls.push({ body, signal, end });
    });
  const answer = () => new Promise<FileReply>((resolve) => answers.push(resolve));
  const ended = jest.fn();
  new PollLoop({ clock, poll, answer, isFinal: (error) => error === final }).run(stop.signal).then(ended, ended);
  const pass = async (ms = 0): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    await clock.advanceAsync(ms);
  };
  const list = () => polls.map(({ body }) => ({ ...body, replies: body.replies.map(({ id }) => id) }));
  return { stop, polls, answers, ended, pass, list };
}

describe('PollLoop', () => {
  it('sends a quick reply with the poll for the next request', async () => {
    const { polls, answers, pass, list } = start();
    polls[0]!.end(['a']);
    await pass();
    answers[0]!(done);
    await pass(100);
    expect(list()).toEqual([
      { replies: [], working: [], waits: true, isFirst: true },
      { replies: ['a'], working: [], waits: true, isFirst: false },
    ]);
  });

  it('keeps polling during a slow answer, and does not begin it twice', async () => {
    const { polls, answers, pass, list } = start();
    for (const at of [0, 1]) {
      polls[at]!.end(['a']);
      await pass(100);
    }
    answers[0]!(done);
    await pass();
    expect(answers).toHaveLength(1);
    expect(list().slice(2)).toMatchObject([
      { working: ['a'], waits: true },
      { replies: ['a'], waits: false },
    ]);
  });

  it('limits the large replies in memory and on the network', async () => {
    const { polls, answers, pass, list } = start();
    polls[0]!.end(Array.from({ length: 40 }, (_, at) => `${at}`));
    await pass();
    for (const answer of answers) answer(large);
    await pass();
    expect(answers).toHaveLength(32);
    expect(list().map(({ replies }) => replies)).toEqual([[], [], ['0'], ['1']]);
    polls[2]!.end([]);
    await pass();
    expect(answers).toHaveLength(33);
  });

  it('continues after an outage as a new service, and ends after a refusal', async () => {
    const { polls, ended, pass, list } = start();
    polls[0]!.end(new Error('no node responds'));
    await pass(999);
    expect(polls).toHaveLength(1);
    await pass(1);
    expect(list()[1]).toMatchObject({ isFirst: true });
    polls[1]!.end(final);
    await pass();
    expect(ended).toHaveBeenCalledWith(final);
  });

  it('aborts its poll when it stops, but lets an answer finish', async () => {
    const { stop, polls, answers, ended, pass } = start();
    polls[0]!.end(['a']);
    await pass(100);
    stop.abort();
    await pass();
    expect([polls[1]!.signal.aborted, ended.mock.calls.length]).toEqual([true, 0]);
    answers[0]!(done);
    await pass();
    expect([polls.length, ended.mock.calls.length]).toEqual([2, 1]);
  });
});
