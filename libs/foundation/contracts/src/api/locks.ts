import { z } from 'zod';
import { lockReleasedSchema, lockRequestSchema, lockViewSchema } from '../locks.js';
import { lockNameSchema, lockTokenSchema } from '../store/index.js';
import { defineApiOperation } from './define.js';
import { flag } from './fields.js';

const ofHolder = z.strictObject({ name: lockNameSchema, token: lockTokenSchema });

export const acquireLock = defineApiOperation('locks.acquire', {
  summary:
    'Acquire a lock, or wait for it. A request with the token of the holder renews the TTL and keeps the fence. If ' +
    'another client holds the lock, the error LOCK_HELD names the holder, its user and the expiry time.',
  http: 'PUT /v1/locks/{name}',
  scope: 'submit',
  request: lockRequestSchema.extend({ name: lockNameSchema }),
  reply: lockViewSchema,
});

export const renewLock = defineApiOperation('locks.renew', {
  summary: 'Restart the TTL of a lock. The error LOCK_LOST means that the lock expired or was released.',
  scope: 'submit',
  request: ofHolder.extend({ ttl: lockRequestSchema.shape.ttl }),
  reply: lockViewSchema,
});

export const releaseLock = defineApiOperation('locks.release', {
  summary: 'Release a lock. The request can be repeated: if the token does not hold the lock, `released` is false.',
  http: 'DELETE /v1/locks/{name}',
  scope: 'submit',
  request: ofHolder.extend({
    token: lockTokenSchema.optional(),
    force: flag('releases the lock of any holder, without its token; needs the scope operate'),
  }),
  reply: lockReleasedSchema,
});
