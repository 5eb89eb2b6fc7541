import { type JobSpec, jobSpecSchema, resourceLimitsSchema, storedOptionsSchema } from '@das/contracts';
import { catchFault } from '../testing/catch-fault.js';
import { checkSharing, deriveWorkerKey } from './worker-sharing.js';

const spec = {
  job: 'j-1',
  name: 'import',
  owner: 'ann',
  language: 'javascript',
  filename: 'job.js',
  code: 'a'.repeat(64),
  functions: { split: false, map: true, combine: false, reduce: false, gather: false, main: false },
  input: { kind: 'blocks' },
  params: { a: 1, b: 2 },
  options: { shareWorkers: true, retries: 2, tolerate: 0, priority: 10, buckets: 1 },
  contact: 'n1',
} as unknown as JobSpec;

const key = deriveWorkerKey(spec, undefined);
const changeOptions = (options: object): JobSpec => ({ ...spec, options: { ...spec.options, ...options } });
const listShared = (names: readonly string[], change: (name: string) => JobSpec): string[] =>
  names.filter((name) => deriveWorkerKey(change(name), undefined) === key).sort();
const toWords = (text: string): string[] => text.split(/\s+/).sort();

/* The tests take the names from the schemas. Add a field to their lists only if no worker gets it at its start. */
describe('the worker key', () => {
  it('changes with each field of the specification, except those that no worker gets at its start', () => {
    const names = Object.keys(jobSpecSchema.shape).filter((name) => name !== 'options');
    expect(listShared([...names, 'aFutureField'], (name) => ({ ...spec, [name]: 'changed' }))).toEqual(
      toWords(`job name contact traceparent notes annotations feederToken workerKey input functions retry inDoubt
        paused cancelling revision sealedEnv`),
    );
  });

  it('changes with each option, except those that travel with a part or concern only the leader', () => {
    const names = [...Object.keys(storedOptionsSchema.shape), 'aFutureOption'];
    expect(listShared(names, (name) => changeOptions({ [name]: 'changed' }))).toEqual(
      toWords(`name origin batchSize keep sample reuse resume context metadata objects buckets retries retryDelayMs tolerate halt timeoutMs
        deadlineMs placement hosts priority concurrency rate speculativeAttempts itemsPerPart callerContext
        quotas tenant perTenant delayMs startAt`),
    );
  });

  it('changes with each limit', () => {
    const keys = Object.keys(resourceLimitsSchema.shape).flatMap((name) =>
      [1, 2].map((value) => deriveWorkerKey(changeOptions({ limits: { [name]: value } }), undefined)),
    );
    expect(new Set([key, ...keys]).size).toBe(keys.length + 1);
  });

  it('changes with the values of the variables, and with the order of the parameters', () => {
    const keys = [
      deriveWorkerKey(spec, 'one'),
      deriveWorkerKey(spec, 'other'),
      deriveWorkerKey({ ...spec, params: { b: 2, a: 1 } }, undefined),
    ];
    expect(new Set([key, ...keys]).size).toBe(4);
  });

  it('does not depend on the order of the fields, or on fields without a value', () => {
    const reversed = Object.fromEntries(Object.entries(changeOptions({ network: undefined })).reverse()) as JobSpec;
    expect(deriveWorkerKey(reversed, undefined)).toBe(key);
  });

  it.each([undefined, false])('does not exist if shareWorkers is %s', (shareWorkers) => {
    expect(key).toMatch(/^[0-9a-f]{64}$/);
    expect(deriveWorkerKey(changeOptions({ shareWorkers }), undefined)).toBeUndefined();
  });
});

describe('the option shareWorkers', () => {
  it.each([
    ['a workspace job', { workspace: { id: 'w' } }, 'only jobs in a sandbox'],
    ['input files', { input: { kind: 'blocks', files: true } }, 'whose items are files'],
    ['output files', changeOptions({ outputFiles: true }), 'keeps its files'],
  ])('is refused for %s', (_, change, reason) => {
    const job = { ...spec, ...change } as JobSpec;
    expect(catchFault(() => checkSharing(job)).message).toContain(reason);
    expect(() => checkSharing({ ...job, options: { ...job.options, shareWorkers: false } })).not.toThrow();
  });

  it('is accepted for a script in a sandbox', () => {
    expect(() => checkSharing(spec)).not.toThrow();
  });
});
