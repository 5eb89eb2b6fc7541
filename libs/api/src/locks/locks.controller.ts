import { Controller, Delete, Inject, Param, Put, Query, Req, Res } from '@nestjs/common';
import {
  type LockReleased,
  type LockView,
  type RequestOf,
  lockNameSchema,
  lockRequestSchema,
  locksAcquire,
  locksRelease,
  locksRenew,
  parseValid,
} from '@das/contracts';
import { HandlesRequest } from '@das/messaging';
import { CLOCK } from '@das/platform';
import type { Clock } from '@das/kernel';
import type { Request, Response } from 'express';
import { readJson } from '../body/body.js';
import { Locks } from './locks.js';
import { lockQuery, parseQuery } from '../openapi/query.js';

/** Maximum size of a lock request in bytes. Such a request has three short fields. */
const bodyBytesMax = 1_024;

/** The locks, over REST and NATS. Over NATS, the requests are plain JSON: `nats req das.v1.locks.acquire '{"name":"stock"}'`. */
@Controller('v1/locks')
export class LocksController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly locks: Locks,
  ) {}

  @Put(':name')
  async acquire(
    @Param('name') name: string,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<LockView> {
    const ask = parseValid(lockRequestSchema, await readJson(request, this.clock, bodyBytesMax), 'the body');
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    return this.locks.acquire(parseName(name), ask, gone.signal);
  }

  @Delete(':name')
  release(@Param('name') name: string, @Query() query: unknown): Promise<LockReleased> {
    return this.locks.release({ name: parseName(name), ...parseQuery(lockQuery, query) });
  }

  @HandlesRequest(locksAcquire)
  acquireOnBus({ name, ...ask }: RequestOf<typeof locksAcquire>): Promise<LockView> {
    return this.locks.acquire(name, ask);
  }

  @HandlesRequest(locksRenew)
  renewOnBus(request: RequestOf<typeof locksRenew>): Promise<LockView> {
    return this.locks.renew(request);
  }

  @HandlesRequest(locksRelease)
  releaseOnBus(request: RequestOf<typeof locksRelease>): Promise<LockReleased> {
    return this.locks.release(request);
  }
}

const parseName = (name: string): string => parseValid(lockNameSchema, name, 'the name of the lock');
