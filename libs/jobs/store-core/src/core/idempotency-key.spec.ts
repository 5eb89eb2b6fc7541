import { limits } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { type StoredKey, compareKey } from './idempotency-key.js';

const first = 'first' as JobId;
const second = 'second' as JobId;
const held: StoredKey = { job: first, state: 'running', digest: 'body', createdAt: 1_000 };

describe('an idempotency key', () => {
  it.each([
    ['is free if no job has it', undefined, { job: second, digest: 'body' }, 0, 'free'],
    ['is free if its job was deleted', { ...held, state: undefined }, { job: second, digest: 'body' }, 0, 'free'],
    ['returns the job with the same body', held, { job: second, digest: 'body' }, 0, 'same'],
    [
      'returns the job with the same body after it failed',
      { ...held, state: 'failed' },
      { job: second, digest: 'body' },
      0,
      'same',
    ],
    ['rejects another body', held, { job: second, digest: 'other' }, 0, 'different'],
    ['cannot be compared while the new body is incomplete', held, { job: second }, 0, 'unknown'],
    ['recognizes its own job in a repeated request', held, { job: first, digest: 'body' }, 0, 'own'],
    [
      'recognizes its own job during its upload',
      { ...held, state: 'submitted', digest: undefined },
      { job: first },
      0,
      'own',
    ],
    [
      'delays other submissions during an upload',
      { ...held, state: 'submitted', digest: undefined },
      { job: second },
      0,
      'uploading',
    ],
    [
      'delays submissions with a complete body as well',
      { ...held, state: 'submitted', digest: undefined },
      { job: second, digest: 'x' },
      0,
      'uploading',
    ],
    [
      'is free if its upload was cancelled',
      { ...held, state: 'cancelled', digest: undefined },
      { job: second },
      0,
      'free',
    ],
    ['is kept until the last millisecond', held, { job: second, digest: 'other' }, limits.keyKeptMs - 1, 'different'],
    ['is free after it expired', held, { job: second, digest: 'other' }, limits.keyKeptMs, 'free'],
    ['recognizes its own job after it expired', held, { job: first, digest: 'body' }, limits.keyKeptMs, 'own'],
  ] as const)('%s', (_, stored, ask, later, verdict) => {
    expect(compareKey(stored, ask, held.createdAt + later)).toBe(verdict);
  });
});
