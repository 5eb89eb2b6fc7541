import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Annotated } from '@das/contracts';
import type { ManifestRequest } from '@das/local-workspaces';
import { tryOr } from '@das/kernel';
import { WorkspaceError } from '../errors.js';
import type { Env } from './discovery.js';
import type { Warn } from './warnings.js';

/** The fields of the replies, and of the notes between them. */
interface Message extends Annotated {
  readonly number?: number;
  readonly key?: string;
  readonly version?: string;
  /** Whether the variables of a new job keep it on this machine. `note` gives the reason. */
  readonly staysLocal?: boolean;
  readonly note?: string;
  readonly error?: string;
  readonly hint?: string;
  readonly event?: string;
  readonly message?: string;
}

/**
 * A process of `das keep-manifests` (ADR 31). A manifest is a private file that shows the nodes of this user who wants a workspace job. The
 * process writes the manifests of this program, serves the files of its jobs to other machines, and cancels them when its input ends.
 */
export class ManifestWriter {
  /** Why the process answers no further request. */
  failure: string | undefined;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #exited: Promise<void>;
  readonly #waiting = new Map<number, (reply: Message) => void>();
  #count = 0;
  #lastLine = '';

  /** `flags` and `env` select the cluster. */
  constructor(
    flags: readonly string[],
    env: Env,
    private readonly warn: Warn,
  ) {
    // In its own session, the process survives Ctrl-C, and can clean up after this program.
    const child = (this.#child = spawn('das', ['--json', ...flags, 'keep-manifests'], { env, detached: true }));
    for (const handle of [child, child.stdin, child.stdout, child.stderr]) (handle as Socket).unref();
    for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', (line) => this.#read(line));
    child.stdin.on('error', () => undefined);
    this.#exited = new Promise<string>((resolve) => {
      child.on('error', ({ code, message }: NodeJS.ErrnoException) =>
        resolve(code === 'ENOENT' ? 'the command `das` is not on the PATH' : message),
      );
      child.on('close', (code) =>
        resolve(`\`das keep-manifests\` has ended: ${this.#lastLine || `exit code ${code}`}`),
      );
    }).then((reason) => this.#fail(reason));
  }

  /** Returns the reply to a request. @throws WorkspaceError. */
  async ask(request: ManifestRequest): Promise<Message> {
    const number = this.#count++;
    const reply = await new Promise<Message>((resolve) => {
      if (this.failure !== undefined) return resolve({ error: this.failure });
      this.#waiting.set(number, resolve);
      this.#child.stdin.write(`${JSON.stringify({ number, ...request })}\n`);
    });
    if (reply.error !== undefined) throw new WorkspaceError(reply.error, reply.hint);
    return reply;
  }

  /** Closes the input of the process, and waits for its exit. It first cancels the jobs that still run. */
  close(): Promise<void> {
    this.#child.stdin.end();
    return this.#exited;
  }

  #read(line: string): void {
    const message = tryOr(() => JSON.parse(line) as Message | null, null) ?? {};
    if (message.number !== undefined) {
      this.#waiting.get(message.number)?.(message);
      this.#waiting.delete(message.number);
    } else if (message.event === 'note') this.warn(message.message ?? line, message.annotations);
    else this.#lastLine = line;
  }

  #fail(reason: string): void {
    this.failure = reason;
    for (const resolve of this.#waiting.values()) resolve({ error: reason });
    this.#waiting.clear();
  }
}
