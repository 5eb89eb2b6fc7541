import { lockNameSchema } from '@das/contracts';
import { z } from 'zod';
import { type Routes, json, schemaRef } from './parts.js';
import { lockQuery } from './query.js';

const path = z.object({ name: lockNameSchema });

/** Routes of the lock API. */
export const lockRoutes: Routes = {
  'PUT /v1/locks/{name}': {
    id: 'acquireLock',
    summary:
      'Acquire a lock, or wait for it. A request with the token of the holder renews the TTL and keeps the fence. If ' +
      'another client holds the lock: 409 LOCK_HELD with Retry-After.',
    pathParameters: path,
    body: { 'application/json': { schema: schemaRef('LockAsk') } },
    responses: { 200: json('the lock, with the token to renew and release it', 'Lock') },
  },
  'DELETE /v1/locks/{name}': {
    id: 'releaseLock',
    summary: 'Release a lock. The request can be repeated.',
    pathParameters: path,
    query: lockQuery,
    responses: { 200: json('whether the token held the lock', 'LockReleased') },
  },
};
