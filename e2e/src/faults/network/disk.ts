import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

/** What a power cut leaves of writes that nobody has flushed. With `names`, new files exist but are empty. */
export type Remains = 'names' | 'nothing';

/** A real ext4 file system that can lose power. Another program (disk.py) holds it, and exits together with this process. */
export class Disk {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #replies: AsyncIterator<string>;
  /** Resolves when the program has exited. */
  readonly #errors: Promise<string>;

  private constructor(folder: string) {
    this.#child = spawn('python3', ['-B', join(__dirname, 'disk.py'), folder]);
    this.#child.stdin.on('error', () => undefined);
    this.#replies = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    this.#errors = text(this.#child.stderr);
  }

  /** Creates `folder`, and the image of the disk next to it. The caller deletes both. */
  static async create(folder: string): Promise<Disk> {
    const disk = new Disk(folder);
    await disk.#send('mount');
    return disk;
  }

  /** Returns the command line for a program that sees the disk. */
  on(command: readonly string[], cwd: string): string[] {
    return ['nsenter', `--mount=/proc/${this.#child.pid}/ns/mnt`, '--', 'env', '-C', cwd, ...command];
  }

  /** Returns the path at which all other processes find a file of the disk. */
  toOuterPath(path: string): string {
    return `/proc/${this.#child.pid}/root${path}`;
  }

  /** Discards the page cache, and mounts the disk again. `kill` must end all processes that use the disk. */
  async cutPower(remains: Remains, kill?: () => Promise<unknown>): Promise<void> {
    if (remains === 'names') await this.#send('commit');
    await this.#send('cut');
    await kill?.();
    await this.#send('unmount');
    await this.#send('mount');
  }

  async close(): Promise<void> {
    this.#child.stdin.end();
    await this.#errors;
  }

  async #send(command: string): Promise<void> {
    this.#child.stdin.write(`${command}\n`);
    if ((await this.#replies.next()).done) throw new Error(`the disk failed to ${command}: ${await this.#errors}`);
  }
}
