import { tryRepeatedly } from './tries.js';

it.each([
  ['until a try succeeds', ['busy', 'busy'], 'try 3', [1, 2]],
  ['until the last try has failed', ['busy', 'busy', 'busy'], 'busy', [1, 2]],
  ['until an error is not retryable', ['busy', 'broken'], 'broken', [1]],
])('repeats %s', async (_, errors, outcome, expected) => {
  const paused: number[] = [];
  const act = async (tries: number): Promise<string> => {
    if (tries <= errors.length) throw new Error(errors[tries - 1]);
    return `try ${tries}`;
  };
  const result = await tryRepeatedly(act, {
    triesMax: 3,
    isRetryable: (error) => (error as Error).message === 'busy',
    beforeRetry: (tries) => paused.push(tries),
  }).catch(({ message }: Error) => message);
  expect({ result, paused }).toEqual({ result: outcome, paused: expected });
});
