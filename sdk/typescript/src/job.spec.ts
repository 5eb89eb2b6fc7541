import { type JobView, explainPause } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { Job } from './job.js';

const flush = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Returns a handle of a job that has one outcome, and then waits until the test ends it. */
function openJob(waiting: JobView['waiting']) {
  const clock = new FakeClock();
  const control = { end: (): void => undefined };
  async function* read(signal: AbortSignal): AsyncGenerator<string> {
    yield 'first';
    await new Promise<void>((resolve, reject) => {
      control.end = resolve;
      signal.addEventListener('abort', () => reject(new Error('aborted')));
    });
  }
  const source = {
    id: 'j-1',
    facts: {},
    read: () => Promise.resolve({ state: 'running', waiting }),
    readSettled: read,
    readOutput: (_: string, signal: AbortSignal) => read(signal),
  };
  const owner = { clock, stream: (_: unknown, open: typeof read) => open(new AbortController().signal) };
  return { clock, control, job: Reflect.construct(Job, [owner, source]) as Job };
}

describe.each(['settled', 'output'] as const)('%s() of a job', (method) => {
  it('yields what exists, and then throws if the job is paused after a reboot', async () => {
    const { clock, control, job } = openJob(explainPause('j-1', true));
    const values = job[method]();
    expect(await values.next()).toMatchObject({ value: 'first' });
    const next = values.next().catch((thrown: unknown) => thrown);
    await flush();
    clock.advance(5_000);
    await flush();
    control.end();
    expect(await next).toMatchObject({ name: 'JobError', state: 'paused', code: 'CLIENT_ABSENT' });
  });

  it('waits for a job that a person has paused', async () => {
    const { clock, control, job } = openJob(explainPause('j-1'));
    const values = job[method]();
    await values.next();
    const next = values.next();
    await flush();
    clock.advance(5_000);
    await flush();
    control.end();
    expect(await next).toMatchObject({ done: true });
  });
});
