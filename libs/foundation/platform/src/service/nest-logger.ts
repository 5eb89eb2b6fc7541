import type { LoggerService } from '@nestjs/common';
import { ConfigError } from '../config.js';
import type { Logger } from '../logging.js';
import { StartError } from '../start-error.js';

/**
 * Writes the log of Nest to the log of the service. Nest's messages of level "log" describe only the details of the start, so they get the
 * level debug.
 */
export class NestLogger implements LoggerService {
  constructor(private readonly out: Logger) {}

  log(message: unknown, ...rest: unknown[]): void {
    this.out.debug(toFields(rest), formatMessage(message));
  }
  error(message: unknown, ...rest: unknown[]): void {
    // Nest logs a ConfigError or StartError, and then throws it. The caller of `startService` reports the thrown error, so it is not logged
    // as an error here.
    if (message instanceof ConfigError || message instanceof StartError)
      this.out.debug({ err: message }, message.message);
    else if (message instanceof Error) this.out.error({ err: message, ...toFields(rest) }, message.message);
    else this.out.error(toFields(rest), formatMessage(message));
  }
  warn(message: unknown, ...rest: unknown[]): void {
    this.out.warn(toFields(rest), formatMessage(message));
  }
  debug(message: unknown, ...rest: unknown[]): void {
    this.out.debug(toFields(rest), formatMessage(message));
  }
  verbose(message: unknown, ...rest: unknown[]): void {
    this.out.debug(toFields(rest), formatMessage(message));
  }
  fatal(message: unknown, ...rest: unknown[]): void {
    this.error(message, ...rest);
  }
}

/**
 * Converts the arguments that follow the message in a call of Nest's log methods. The last argument is the context (a class name). For
 * errors, the stack comes before it.
 */
function toFields(rest: readonly unknown[]): Record<string, unknown> {
  const texts = rest.filter((value) => typeof value === 'string');
  const stack = texts.find((text) => text.includes('\n    at '));
  const context = texts.at(-1);
  return {
    ...(context === undefined || context === stack ? {} : { context }),
    stack,
  };
}

const formatMessage = (message: unknown): string => (typeof message === 'string' ? message : JSON.stringify(message));
