import { DasError, getErrorMessage } from '@das/kernel';
import { SystemClock } from '../clock.js';
import { ConfigError, type Env } from '../config.js';
import { readEnvironment, withNodeName } from '../environment.js';
import { limitHeapGrowth } from './heap-growth.js';
import type { RunningService, ServiceDefinition } from './service.js';
import { startService } from './start-service.js';

/** Time for a service to stop after a signal (ms). After that, the process exits with code 1. */
const closeMaxMs = 10_000;

/**
 * Exit codes of a service. `ended`: a signal stopped it. `failed`: it did not start, or did not stop in time. `config`: its settings are
 * invalid.
 */
export const exitCodes = { ended: 0, failed: 1, config: 2 } as const;

/** The functions of the process that {@link runMain} needs. */
export interface ProcessHost {
  readonly env: Env;
  exit(code: number): void;
  printError(line: string): void;
  onSignal(listener: () => void): void;
}

const createProcessHost = (): ProcessHost => ({
  env: withNodeName(readEnvironment()),
  exit: (code) => process.exit(code),
  printError: (line) => void process.stderr.write(`${line}\n`),
  onSignal: (listener) => {
    process.on('SIGTERM', listener);
    process.on('SIGINT', listener);
  },
});

/**
 * Runs one service in this process until SIGTERM or SIGINT. A second signal interrupts its running work, or else ends the process.
 * If the service cannot start, this
 * function writes the reason to standard error and exits with one of {@link exitCodes}.
 */
export async function runMain(definition: ServiceDefinition, host: ProcessHost = createProcessHost()): Promise<void> {
  limitHeapGrowth();
  // Install the listener first, so that a signal during the start also stops the service gracefully.
  const shutdown = new Shutdown(host);
  host.onSignal(() => shutdown.onSignal());
  try {
    shutdown.onStarted(await startService(definition, host.env));
  } catch (error) {
    host.printError(describeStartFailure(definition.name, error));
    host.exit(error instanceof ConfigError ? exitCodes.config : exitCodes.failed);
  }
}

/** Closes the service after a signal. If the signal arrives during the start, the service is closed as soon as it has started. */
class Shutdown {
  #running: RunningService | undefined;
  #signals = 0;
  #finishing: AbortController | undefined;

  constructor(private readonly host: ProcessHost) {}

  onStarted(running: RunningService): void {
    this.#running = running;
    if (this.#signals > 0) void this.#close(running);
  }

  onSignal(): void {
    this.#signals += 1;
    if (this.#finishing !== undefined) return this.#finishing.abort();
    if (this.#signals > 1) return this.host.exit(exitCodes.failed);
    if (this.#running !== undefined) void this.#close(this.#running);
  }

  async #close(running: RunningService): Promise<void> {
    if (running.finishWork !== undefined) await running.finishWork((this.#finishing = new AbortController()).signal);
    this.#finishing = undefined;
    const cancel = new SystemClock().callAfter(closeMaxMs, () => this.host.exit(exitCodes.failed));
    await running.close();
    cancel();
    this.host.exit(exitCodes.ended);
  }
}

/** Formats the reason why a service did not start, with the next step and without a stack. */
export function describeStartFailure(service: string, error: unknown): string {
  if (error instanceof ConfigError) {
    const settings = error.faults.map(({ variable, message }) => `  ${variable}: ${message}`);
    return [`${service} could not start because of invalid settings:`, ...settings, `  (${error.hint ?? ''})`].join(
      '\n',
    );
  }
  const hint = error instanceof DasError && error.hint !== undefined ? `; ${error.hint}` : '';
  return `${service} could not start: ${getErrorMessage(error).split('\n')[0] ?? ''}${hint}`;
}
