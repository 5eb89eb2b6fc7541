// Runs a program that prints its events as lines, so that a test can wait for an event instead of sleeping.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { findProgram } from '@das/platform/basics';

/** Default timeout for an event (ms). It can be long, because only a failing test waits until it expires. */
const withinMs = 90_000;
/**
 * Maximum number of stored events. Stored events appear in error messages. They also let `until` find an event that has already happened.
 */
const eventsMax = 200_000;
const shownMax = 40;

/**
 * Command that is put before the command line of each program. It makes the kernel kill the program when this process ends for any reason,
 * even if the program is suspended.
 */
const deathSignalPrefix = [findProgram('setpriv'), '--pdeathsig', 'KILL', '--'];
const addDeathSignal = (command) => (deathSignalPrefix[0] === undefined ? command : [...deathSignalPrefix, ...command]);

/** The programs that run at the moment. The exit handler kills them, which is necessary if `setpriv` is missing. */
const running = new Set();
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));

export class LineProcess {
  #waiters = new Set();

  /** `parse` converts a line to an event. If it returns undefined, the line is ignored. */
  constructor(name, command, parse) {
    const [file, ...args] = addDeathSignal(command);
    this.name = name;
    this.events = [];
    this.child = spawn(file, args, { stdio: ['pipe', 'pipe', 'pipe'] });
    running.add(this.child);
    for (const stream of [this.child.stdout, this.child.stderr]) {
      createInterface({ input: stream }).on('line', (line) => this.#push(parse(line)));
    }
    this.child.stdin.on('error', () => undefined);
    this.ended = new Promise((resolve) => {
      const end = (reason) => {
        running.delete(this.child);
        this.over = reason;
        for (const waiter of [...this.#waiters]) waiter.check();
        resolve();
      };
      this.child.once('error', (error) => end(error.message));
      this.child.once('close', (code, signal) => end(`ended with ${signal ?? code}`));
    });
  }

  /** The number of events so far. If it is passed to `until` as `from`, earlier events are ignored. */
  get mark() {
    return this.events.length;
  }

  /** Resolves with the first matching event since `from`. Rejects if the process ends or the timeout expires first. */
  until(what, matches, { from = 0, limitMs = withinMs } = {}) {
    return new Promise((resolve, reject) => {
      let seen = from;
      const finish = (complete, value) => {
        clearTimeout(timer);
        this.#waiters.delete(waiter);
        complete(value);
      };
      const waiter = {
        check: () => {
          for (; seen < this.events.length; seen += 1) {
            if (matches(this.events[seen])) return finish(resolve, this.events[seen]);
          }
          if (this.over !== undefined) finish(reject, this.#failure(what, this.over));
        },
      };
      const timer = setTimeout(() => finish(reject, this.#failure(what, `timeout after ${limitMs} ms`)), limitMs);
      this.#waiters.add(waiter);
      waiter.check();
    });
  }

  signal(name) {
    this.child.kill(name);
  }

  /** Kills the process, even if it is suspended. Resolves when it has exited. */
  async kill() {
    if (this.over === undefined) this.child.kill('SIGKILL');
    await this.ended;
  }

  #push(event) {
    if (event === undefined || this.events.length >= eventsMax) return;
    this.events.push(event);
    for (const waiter of [...this.#waiters]) waiter.check();
  }

  #failure(what, reason) {
    const last = this.events.slice(-shownMax).map((event) => JSON.stringify(event));
    return new Error(`${this.name}: ${what}: ${reason}; last events:\n${last.join('\n')}`);
  }
}
