import type { DurationMs } from '@das/kernel';
import { WorkerStatusQueries } from './worker-status-queries.js';

/** Returns questions to a worker whose mailbox always contains `text`. Each wait advances the clock at once. */
function createQuestions(text: string): WorkerStatusQueries {
  let nowMs = 0;
  const callAfter = (ms: number, call: () => void) => {
    nowMs += ms;
    call();
    return () => undefined;
  };
  return new WorkerStatusQueries(
    { post: () => undefined, read: () => text },
    { callAfter, monotonic: () => nowMs as DurationMs },
  );
}

afterEach(() => jest.restoreAllMocks());

describe('a script that writes into the mailbox', () => {
  it.each([
    ['empty lines', '\n', 0],
    ['invalid replies', '{"id":1,\n', 1],
  ])('cannot keep the executor busy with %s', async (_, line, parsed) => {
    const parse = jest.spyOn(JSON, 'parse');
    expect(await createQuestions(line.repeat(100)).askItems()).toBeUndefined();
    expect(parse.mock.calls.length).toBe(parsed);
  });

  it('cannot list an item twice, or as older than its worker', async () => {
    const reply = await createQuestions('\n{"id":1,"items":[[3,1e308],[3,1e308],[4,7]]}\n').askItems();
    expect(reply).toEqual([
      [3, 40],
      [4, 7],
    ]);
  });
});

it('skips a late reply to another question', async () => {
  const questions = createQuestions('\n{"id": 10, "items": [[1, 1]]}\n\n{"id": 1, "items": [[2, 1]]}\n');
  expect(await questions.askItems()).toEqual([[2, 1]]);
});
