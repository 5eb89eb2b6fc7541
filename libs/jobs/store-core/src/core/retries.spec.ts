import type { JobId } from '@das/kernel';
import { type Relative, checkOnlyRetry, chooseNewestRetry } from './retries.js';

/** `b<a` continues a, and `b=a` runs all items of a again. `!` marks the job with the key, and `-4` a deleted retry. */
const parse = (text: string): Relative[] =>
  text.split(' ').map((word, no) => {
    const [, job, sign, of, key, deleted] = /^(\w)(?:([<=])(\w))?(!)?(?:-(\d))?$/.exec(word)!;
    return {
      job: job as JobId,
      no,
      retry: of === undefined ? undefined : { of: of as JobId, items: sign === '<' ? 'failed' : 'all' },
      deletedRetry: deleted === undefined ? undefined : Number(deleted),
      hasKey: key !== undefined,
    };
  });

describe('a retry', () => {
  it.each([
    ['the job itself at first', 'a', 'a', 'a'],
    ['the last of several retries', 'a b<a c<b', 'a', 'c'],
    ['a later retry of all items', 'a b<a c=a', 'b', 'c'],
    ['no other run of all items', 'a b=a c=a', 'b', 'b'],
    ['the newest of the parallel retries that earlier versions have permitted', 'a b<a c<a', 'b', 'c'],
    ['the same job as before if its key is known', 'a b<a c<b! d<c', 'a', 'b'],
    ['a job that is unknown, so that its reader fails', 'a', 'x', 'x'],
  ])('continues %s', (_, relatives, job, newest) =>
    expect(chooseNewestRetry(parse(relatives), job as JobId)).toEqual({ job: newest, isOutdated: false }),
  );

  it('knows that the newest retry was deleted, until all items run again', () => {
    expect(chooseNewestRetry(parse('a b<a-2'), 'a' as JobId).isOutdated).toBe(true);
    expect(chooseNewestRetry(parse('a-1 b=a c=a'), 'a' as JobId).isOutdated).toBe(false);
  });

  it('is refused if another one already continues its job', () => {
    expect(() => checkOnlyRetry(parse('a b<a'), 'a' as JobId)).toThrow('job b already continues job a');
    expect(() => checkOnlyRetry(parse('a b<a'), 'b' as JobId)).not.toThrow();
  });
});
