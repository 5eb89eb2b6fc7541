// @isolated: it replaces the functions that use the terminal of the process.
import { FakeClock, flushPromises } from '@das/testing';
import { answerWaitMs } from '../../core/access-question.js';
import { askOnTerminal } from '../../input/ask-terminal.js';
import type { ServedJob } from './served-job.js';
import { createSubmitter } from './submitter.js';

jest.mock('../../input/foreground-terminal.js', () => ({
  findForegroundSession: () => `test-${process.pid}`,
  printLegibly: jest.fn(),
  discardKeys: jest.fn(),
}));
jest.mock('../../input/ask-terminal.js', () => ({
  runPromptExclusively: (_: unknown, ask: () => unknown) => ask(),
  askOnTerminal: jest.fn(
    (_question: string, _isShown: boolean, signal: AbortSignal) =>
      new Promise((resolve) => signal.addEventListener('abort', () => resolve(undefined))),
  ),
}));

it('silence means no, and a second command in the same terminal does not ask meanwhile', async () => {
  const clock = new FakeClock();
  const served = {
    client: { clock, call: async () => ({}) },
    manifest: { code: {} },
    terminal: { io: { onInterrupt: () => jest.fn() }, withdrawn: new AbortController().signal },
  } as unknown as ServedJob;
  const ask = () => createSubmitter(served)!.ask!({ node: 'm2', place: '~/a' });
  const first = ask();
  expect(await ask()).toBe('no');
  clock.advance(answerWaitMs - 1);
  await flushPromises();
  expect(askOnTerminal).toHaveBeenCalledTimes(1);
  clock.advance(1);
  expect(await first).toBe('no');
});
