import { createReadStream, readFileSync } from 'node:fs';
import { type Cancel, type Clock, formatShellWords, startLimitMs } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';
import { createId } from '@das/platform/basics';
import { Obstacle, explainBootError, explainExit, explainSilence } from '../core/obstacles.js';
import type { Target } from '../core/targets.js';
import type { SshProcess } from './ssh-process.js';

/** Maximum output of a host before its link begins, including the output of its profile (bytes). */
const outputBytesMax = 1 << 20;
const lineCharsMax = 2_000;

/** The variables of scripts/boot.sh that come from the caller. */
export type BootVariables = Readonly<Record<'NODE' | 'FOLDER' | 'SETUP', string>>;

/** Returns the oldest supported major version of Node.js. */
function readNodeMinimum(): string {
  const { engines } = JSON.parse(readFileSync(locateFile('package.json'), 'utf8')) as { engines: { node: string } };
  return engines.node.replace('>=', '');
}

/** Requests to scripts/boot.sh on a host, one at a time. All of them throw an Obstacle. Nothing that the host sends is trusted. */
export class BootScriptSession {
  #prompts = 0;
  #hasAsked = false;
  readonly #mark = createId();
  #isLoggedIn = false;
  #rest = '';
  #outputBytes = 0;
  #failure: Obstacle | undefined;
  #waiting: { resolve(reply: string): void; reject(obstacle: Obstacle): void } | undefined;
  #cancelTimer: Cancel | undefined;

  constructor(
    private readonly ssh: SshProcess,
    private readonly target: Target,
    private readonly clock: Clock,
  ) {
    ssh.socket.on('data', this.#read);
    void ssh.ended.then(() => this.fail(this.explainEnd()));
  }

  /** Sends the script, and returns the facts that it has found. */
  async sendBootScript(given: BootVariables): Promise<string> {
    const variables = Object.entries({ ...given, MARK: this.#mark, NODE_JS_MIN: readNodeMinimum() });
    const script = readFileSync(locateFile('libs/launcher/ssh/scripts/boot.sh'), 'utf8').trimEnd();
    const text = [...variables.map(([name, value]) => `${name}=${formatShellWords([value])}`), script].join('\n');
    return (await this.ask(text)).replace(/^hello /, '');
  }

  /** Sends a line, and returns the reply. */
  ask(line: string): Promise<string> {
    this.ssh.socket.write(`${line}\n`);
    return this.#waitForReply();
  }

  /** Sends the bytes of a file, and returns the reply. */
  async send(file: string): Promise<string> {
    const bytes = createReadStream(file, { highWaterMark: 1 << 20 });
    bytes.on('error', ({ message }) => this.fail(new Obstacle('unfit', `its upload cannot be read: ${message}`)));
    bytes.on('data', () => this.#startTimer()).pipe(this.ssh.socket, { end: false });
    return this.#waitForReply().finally(() => bytes.destroy());
  }

  /** Suspends the time limit until a prompt of ssh is answered. */
  async waitForPerson<T>(answer: Promise<T>): Promise<T> {
    this.#prompts += 1;
    this.#hasAsked = true;
    this.#cancelTimer?.();
    return answer.finally(() => {
      this.#prompts -= 1;
      if (this.#waiting) this.#startTimer();
    });
  }

  /** Stops reading, so that the link can use the socket. */
  finish(): void {
    this.ssh.socket.off('data', this.#read);
  }

  /** Rejects the open request and all later ones. The first obstacle remains. */
  fail(obstacle: Obstacle): void {
    this.#failure ??= obstacle;
    this.#waiting?.reject(this.#failure);
  }

  /** Returns the reason why ssh has ended. */
  explainEnd(): Obstacle {
    return this.#failure ?? explainExit(this.target, this.ssh.errors, this.#isLoggedIn, this.#hasAsked);
  }

  #waitForReply(): Promise<string> {
    if (this.#failure) return Promise.reject(this.#failure);
    this.#startTimer();
    return new Promise<string>((resolve, reject) => (this.#waiting = { resolve, reject })).finally(() => {
      this.#waiting = undefined;
      this.#cancelTimer?.();
    });
  }

  /** Limits the time for a reply, or for taking the next bytes of an upload. */
  #startTimer(): void {
    this.#cancelTimer?.();
    if (this.#prompts === 0)
      this.#cancelTimer = this.clock.callAfter(startLimitMs, () =>
        this.fail(explainSilence(this.target, startLimitMs)),
      );
  }

  readonly #read = (chunk: Buffer): void => {
    this.#outputBytes += chunk.length;
    if (this.#outputBytes > outputBytesMax) return this.fail(new Obstacle('unfit', 'its shell prints without an end'));
    const lines = (this.#rest + chunk.toString()).split('\n');
    this.#rest = lines.pop()!.slice(0, lineCharsMax);
    for (const line of lines.filter((one) => one.startsWith(`${this.#mark} `))) {
      // The output of a profile explains no later failure.
      const reply = line.slice(this.#mark.length + 1, lineCharsMax);
      const errors = this.ssh.errors;
      this.#isLoggedIn = true;
      this.ssh.errors = '';
      if (reply.startsWith('error ')) this.fail(explainBootError(this.target, reply.slice('error '.length), errors));
      else this.#waiting?.resolve(reply);
    }
  };
}
