import { NotStartedError } from '@das/sandbox';
import { flushPromises } from '@das/testing';
import { WorkerExitedError } from '../ports/errors.js';
import { VenvWorkers, inspectionsMax } from './venv-workers.js';

const script = { language: 'python', filename: 'j.py', text: '' } as const;
const createStartError = (reason: string, code: number | null): NotStartedError =>
  new NotStartedError(reason, { cause: new WorkerExitedError({ code, signal: code === null ? 'SIGKILL' : null }) });

/** Returns the errors of a part and of an inspection, if the worker does not start. */
function failWith(error: Error): Promise<unknown[]> {
  const fail = () => Promise.reject(error);
  const venvs = new VenvWorkers({ acquire: fail, inspect: fail }, async () => ({}));
  const calls = [venvs.acquire('/a', { job: 'j', generation: 1 }), venvs.inspect('/a', script)];
  return Promise.all(calls.map((call) => call.catch((thrown: unknown) => thrown)));
}

it.each([
  ['it is Python 2.7.18', 1],
  ['PermissionError: [Errno 13] Permission denied', 70],
])('refuses an environment whose interpreter cannot run: %s', async (reason, code) => {
  const refusal = { failure: 'VENV_UNAVAILABLE', message: expect.stringContaining(`/a cannot run scripts: ${reason}`) };
  expect(await failWith(createStartError(reason, code))).toMatchObject([refusal, refusal]);
});

it.each([
  createStartError('killed', null),
  createStartError('MemoryError', 1),
  createStartError('OSError: [Errno 12] …', 70),
  createStartError('OSError: [Errno 5] Input/output error', 1),
  new NotStartedError('it did not answer', { cause: new Error('late') }),
])('permits another try after %s', async (error) => expect(await failWith(error)).toEqual([error, error]));

it('parses two scripts at a time, and lets only few wait', async () => {
  const inspect = jest.fn(() => new Promise<never>(() => undefined));
  const venvs = new VenvWorkers({ acquire: inspect, inspect }, async () => ({}));
  for (let at = 0; at < inspectionsMax.running + inspectionsMax.waiting; at += 1) void venvs.inspect(`/v${at}`, script);
  await flushPromises();
  expect(inspect).toHaveBeenCalledTimes(inspectionsMax.running);
  expect(await Promise.race([venvs.inspect('/v0', script), flushPromises()])).toBeUndefined();
  await expect(venvs.inspect('/more', script)).rejects.toThrow('later');
});
