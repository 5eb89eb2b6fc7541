import type { JobId } from '@das/kernel';
import { type StoredKey, compareKey } from './idempotency-key.js';

const first = 'first' as JobId;
const second = 'second' as JobId;
const held: StoredKey = { job: first, state: 'running', digest: 'body' };

describe('an idempotency key', () => {
  it.each([
    ['is free if no job has it', undefined, { job: second, digest: 'body' }, 'free'],
    ['is free if its job was deleted', { ...held, state: undefined }, { job: second, digest: 'body' }, 'free'],
    ['returns the job with the same body', held, { job: second, digest: 'body' }, 'same'],
    [
      'returns the job with the same body after it failed',
      { ...held, state: 'failed' },
      { job: second, digest: 'body' },
      'same',
    ],
    ['rejects another body', held, { job: second, digest: 'other' }, 'different'],
    ['cannot be compared while the new body is incomplete', held, { job: second }, 'unknown'],
    ['recognizes its own job in a repeated request', held, { job: first, digest: 'body' }, 'own'],
    [
      'recognizes its own job during its upload',
      { ...held, state: 'submitted', digest: undefined },
      { job: first },
      'own',
    ],
    [
      'delays other submissions during an upload',
      { ...held, state: 'submitted', digest: undefined },
      { job: second },
      'uploading',
    ],
    [
      'delays submissions with a complete body as well',
      { ...held, state: 'submitted', digest: undefined },
      { job: second, digest: 'x' },
      'uploading',
    ],
    [
      'is free if its upload was cancelled',
      { ...held, state: 'cancelled', digest: undefined },
      { job: second },
      'free',
    ],
  ] as const)('%s', (_, stored, ask, verdict) => {
    expect(compareKey(stored, ask)).toBe(verdict);
  });
});
