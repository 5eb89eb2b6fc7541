import type { EffectiveLimits } from './effective-limits.js';
import {
  createCrashFailure,
  createExitFailure,
  explainFailure,
  createImportFailure,
  createImportTimeoutFailure,
  createProtocolViolation,
  createScriptFailure,
  createTimeoutFailure,
} from './failures.js';

const words = Object.fromEntries(
  ['memory', 'processes', 'cpu', 'file'].map((name) => [name, { message: `${name} exceeded`, hint: `raise ${name}` }]),
) as unknown as EffectiveLimits['words'];

describe('the message of a failure', () => {
  it.each([
    [{ code: null, signal: 'SIGKILL' }, 'item 6: the worker process was killed by SIGKILL (out of memory?)'],
    [{ code: null, signal: 'SIGSEGV' }, 'item 6: the worker process was killed by SIGSEGV'],
    [{ code: 3, signal: null }, 'item 6: the worker process ended with exit code 3'],
    [{ code: null, signal: null }, 'item 6: the worker process ended with exit code ?'],
  ])('describes the exit of a worker: %j', (exit, message) => {
    expect(createCrashFailure('map', 5, exit)).toMatchObject({ code: 'ITEM_CRASHED', message });
  });

  it('names a step by its kind, and an item by its number', () => {
    expect(createTimeoutFailure('map', 17, 10_000)).toMatchObject({
      code: 'ITEM_TIMEOUT',
      message: 'item 18: no progress for 10 s; raise --set progress-timeout',
    });
    expect(createTimeoutFailure('split', 0, 1_500).message).toBe(
      'split: no progress for 1.5 s; raise --set progress-timeout',
    );
    expect(createImportTimeoutFailure(60_000).message).toContain('within 60 s');
  });

  it("contains the fields of the script's exception, and no empty fields", () => {
    const whole = { message: 'm', traceback: 't', hint: 'h', itemText: 'i' };
    expect(createScriptFailure(whole)).toEqual({ code: 'ITEM_RAISED', ...whole });
    expect(Object.keys(createImportFailure({ message: 'm' }))).toEqual(['code', 'message']);
  });
});

describe('the failure of an item whose worker ended', () => {
  const fail = (signal: string | null, cause: { ended?: 'stuck' | 'cpu'; memory?: boolean } = {}) =>
    createExitFailure(
      'map',
      3,
      { code: null, signal },
      { ended: cause.ended, memory: cause.memory ?? false, timeoutMs: 2_000 },
      words,
    );

  it.each([
    ['the limit that the executor enforced', fail('SIGKILL', { ended: 'cpu' }), 'item 4: cpu exceeded'],
    ['the memory limit of the cgroup', fail('SIGKILL', { memory: true }), 'item 4: memory exceeded'],
    ['the limit of the kernel', fail('SIGXFSZ'), 'item 4: file exceeded'],
    ['the timeout', fail('SIGKILL', { ended: 'stuck' }), 'item 4: no progress for 2 s; raise --set progress-timeout'],
    ['the signal', fail('SIGBUS'), 'item 4: the worker process was killed by SIGBUS'],
  ])('names %s', (_, { message }, expected) => expect(message).toBe(expected));

  it('explains an invalid frame', () => {
    const { message, hint } = createCrashFailure('map', 3, createProtocolViolation('unknown frame'));
    expect(message).toBe('item 4: the worker process was ended: protocol fault: unknown frame');
    expect(hint).toContain('file descriptor 3');
  });
});

describe('a failure that a limit of the cgroup has caused', () => {
  const failure = { message: 'cannot fork' };

  it('names the limit first', () => {
    const found = explainFailure(1, failure, { memory: false, processes: true }, words);
    expect(found).toEqual({
      code: 'ITEM_LIMIT',
      message: 'item 2: processes exceeded: cannot fork',
      annotations: [{ code: 'item', quote: 'item 2: ' }],
      hint: 'raise processes',
    });
    expect(explainFailure(1, failure, { memory: true, processes: true }, words).hint).toBe('raise memory');
  });

  it('stays as it is if no limit was exceeded', () => {
    expect(explainFailure(1, failure, { memory: false, processes: false }, words)).toEqual(
      createScriptFailure(failure),
    );
  });
});
