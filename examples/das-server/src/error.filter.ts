import { Catch, HttpException, Logger, type ArgumentsHost, type ExceptionFilter } from '@nestjs/common';
import type { Response } from 'express';

/** Returns every error as `{"error": "<text>"}`. Internal errors appear only in the log. */
@Catch()
export class ErrorFilter implements ExceptionFilter {
  readonly #logger = new Logger('das-server');

  catch(error: unknown, host: ArgumentsHost): void {
    const response = host.switchToHttp().getResponse<Response>();
    const { status, text } = this.#describe(error);
    // A real server replies to an unknown path without a body.
    if (status === 404 && response.req.route === undefined) response.status(status).end();
    else response.status(status).json({ error: text });
  }

  #describe(error: unknown): { status: number; text: string } {
    if (error instanceof HttpException) return { status: error.getStatus(), text: error.message };
    if (isRefusedBody(error)) return { status: error.status, text: `malformed request: ${error.message}` };
    this.#logger.error(error);
    return { status: 500, text: 'internal error' };
  }
}

/** Returns true for errors of the body parser: too large, unknown encoding, incomplete. */
function isRefusedBody(error: unknown): error is Error & { status: number } {
  return error instanceof Error && 'expose' in error && error.expose === true && 'status' in error;
}
