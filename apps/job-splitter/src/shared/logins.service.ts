import { Fault } from '@das/contracts';
import { type Clock, deleteOldest } from '@das/kernel';
import { CLOCK, LOGGER, type Logger, writeAudit } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import type { Response } from 'express';

/** Maximum number of failed logins from one address within {@link windowMs}. */
const failuresMax = 20;
/** Time for which failed logins are counted (ms). */
const windowMs = 60_000;
/** Maximum number of addresses whose failures are kept in memory. */
const addressesMax = 10_000;
const refusals = ['UNAUTHORIZED', 'INVITATION_INVALID'];

/** Counts the refused credentials of each address. Valid credentials always work, so a stranger cannot lock out a user. */
@Injectable()
export class LoginsService {
  readonly #failures = new Map<string, { count: number; readonly until: number }>();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
  ) {}

  /** Returns the result of a check. @throws its fault; Fault TOO_MANY_REQUESTS after 20 refusals in a minute. */
  async count<T>(response: Response, check: Promise<T>): Promise<T> {
    try {
      return await check;
    } catch (error) {
      throw error instanceof Fault && refusals.includes(error.code) ? this.#refuse(response, error) : error;
    }
  }

  #refuse(response: Response, fault: Fault): Fault {
    const address = response.req.ip ?? '';
    const now = this.clock.monotonic();
    let failures = this.#failures.get(address);
    if (failures === undefined || failures.until <= now) {
      this.#failures.set(address, (failures = { count: 0, until: now + windowMs }));
      deleteOldest(this.#failures, addressesMax);
      writeAudit(
        this.log,
        { address },
        { action: 'login.check', outcome: 'refused', detail: { reason: fault.message } },
      );
    }
    if (++failures.count <= failuresMax) return fault;
    response.set('Retry-After', String(Math.ceil((failures.until - now) / 1_000)));
    const message = `${fault.message}; more than ${failuresMax} logins from ${address} failed within a minute`;
    return new Fault('TOO_MANY_REQUESTS', message, { hint: fault.details.hint });
  }
}
