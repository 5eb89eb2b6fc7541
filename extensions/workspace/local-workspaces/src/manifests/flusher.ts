import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import type { Range } from '@das/contracts';
import { createHelperCommand } from '../machine/helper-command.js';

interface Running {
  readonly input: Writable;
  readonly closed: Promise<void>;
}

/**
 * A process that writes the files of ended items to the disk, and records this in their intents (ADR 26). It starts with the first intent.
 * No method throws: an item without such a record only counts as interrupted after the next boot.
 */
export class Flusher {
  #running: Running | undefined;

  /** `warn` gets the errors of the process. */
  constructor(private readonly warn: (message: string) => void) {}

  /** Says which items of an intent can still run. Without `running`, all have ended. */
  watch(intent: string, running?: Range): void {
    this.#running ??= this.#start();
    this.#send({ intent, running: running && { from: running.from, to: running.to } });
  }

  /** Must be called when a job has ended. */
  flushSoon(): void {
    this.#send({});
  }

  /** Resolves after a last flush, for which all items count as ended. The death of this process has the same effect. */
  async close(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.input.end();
    await running?.closed;
  }

  #send(message: object): void {
    this.#running?.input.write(`${JSON.stringify(message)}\n`);
  }

  #start(): Running {
    const [python, args] = createHelperCommand('extensions/workspace/local-workspaces/python/flush.py', 'flusher');
    const child = spawn(python, args, { cwd: '/', detached: true, stdio: ['pipe', 'ignore', 'pipe'] });
    child.on('error', ({ message }) => this.warn(message));
    child.stdin.on('error', ({ message }) => this.warn(message));
    child.stderr.on('data', (chunk: Buffer) => this.warn(chunk.toString().trim()));
    const closed = new Promise((resolve) => child.once('close', resolve)).then(() => {
      if (this.#running?.input === child.stdin) this.#running = undefined;
    });
    return { input: child.stdin, closed };
  }
}
