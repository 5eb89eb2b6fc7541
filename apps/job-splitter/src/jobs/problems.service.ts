import { HttpException, Inject, Injectable } from '@nestjs/common';
import { Fault, type Problem } from '@das/contracts';
import { LOGGER, type Logger, NEW_ID } from '@das/platform';
import type { Request } from 'express';
import { createInternalFault, toProblemDocument } from './problem.js';

/** Converts the errors of REST requests to problem documents. */
@Injectable()
export class ProblemsService {
  constructor(
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(NEW_ID) private readonly createId: () => string,
  ) {}

  /** An internal error is logged, and the client gets only the ID of the log line. */
  describe(thrown: unknown, request: Request): Problem {
    if (thrown instanceof Fault) return toProblemDocument(thrown);
    const status = toStatus(thrown);
    if (status >= 400 && status < 500)
      return toProblemDocument(new Fault('REQUEST_INVALID', 'the request could not be parsed'));
    const id = this.createId();
    const error =
      thrown instanceof Error ? { message: thrown.message, stack: thrown.stack } : { message: String(thrown) };
    this.log.error(
      { id, method: request.method, path: request.path, error },
      'a request failed because of an internal error',
    );
    return toProblemDocument(createInternalFault(id));
  }
}

/** Returns the HTTP status that Express and Nest attach to their errors, or 500. */
function toStatus(thrown: unknown): number {
  if (thrown instanceof HttpException) return thrown.getStatus();
  const status: unknown =
    typeof thrown === 'object' && thrown !== null && 'status' in thrown ? thrown.status : undefined;
  return typeof status === 'number' ? status : 500;
}
