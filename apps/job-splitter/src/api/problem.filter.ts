import { type ArgumentsHost, Catch, type ExceptionFilter, Inject, Injectable } from '@nestjs/common';
import { getErrorMessage } from '@das/kernel';
import { LOGGER, type Logger } from '@das/platform';
import type { Request, Response } from 'express';
import { type Observable, throwError } from 'rxjs';
import { apiLimits } from '../shared/config.js';
import { LockHeldFault } from '../locks/locks.service.js';
import { ProblemsService } from '../jobs/problems.service.js';

/** Converts errors of REST handlers to problem documents. The NATS transporter converts the errors of its own handlers. */
@Catch()
@Injectable()
export class ProblemFilter implements ExceptionFilter {
  constructor(
    @Inject(LOGGER) private readonly log: Logger,
    private readonly problems: ProblemsService,
  ) {}

  catch(thrown: unknown, host: ArgumentsHost): Observable<never> | void {
    // If a filter throws, Nest replaces the error by "Internal server error".
    if (host.getType() !== 'http') return throwError(() => thrown);
    const http = host.switchToHttp();
    this.answer(thrown, http.getRequest<Request>(), http.getResponse<Response>());
  }

  /**
   * Responds with the problem document of an error. If a response has already started, closes the connection, so that the client notices
   * that the response is incomplete.
   */
  answer(thrown: unknown, request: Request, response: Response): void {
    if (response.headersSent) {
      this.log.warn({ path: request.path, error: getErrorMessage(thrown) }, 'a response was interrupted by an error');
      response.destroy();
      return;
    }
    const problem = this.problems.describe(thrown, request);
    if (problem.status === 503 || ['IDEMPOTENCY_KEY_IN_USE', 'NODE_BUSY'].includes(problem.code))
      response.setHeader('Retry-After', String(apiLimits.retryAfterS));
    if (thrown instanceof LockHeldFault) response.setHeader('Retry-After', String(thrown.retryAfterS));
    if (problem.status === 401) response.setHeader('WWW-Authenticate', 'Bearer');
    response.status(problem.status).type('application/problem+json').send(JSON.stringify(problem));
  }
}
