import { Agent } from 'node:http';
import { type Socket, type TcpNetConnectOpts, connect } from 'node:net';
import { type Cancel, tryOr } from '@das/kernel';

/** The process ID of each running node, by its address. */
type Processes = Readonly<Record<string, number>>;

/** An idle connection is closed after this time (ms), as by the global agent. */
const idleMs = 5_000;
/** An ended process is forgotten after this time (ms), before another one can get its ID. */
const checkMs = 1_000;

/**
 * Connects only to the running nodes of a local cluster. Without TLS, nothing else identifies a node: after it has stopped, any user of this
 * machine can open its port and wait for the token.
 */
export class LocalNodes {
  readonly agent: Agent = Object.assign(new Agent({ keepAlive: true, timeout: idleMs }), {
    createConnection: (options: TcpNetConnectOpts, done: (error: unknown, socket?: Socket) => void): void =>
      void this.#connect(options).then((socket) => done(null, socket), done),
  });
  /** Stops the checks of the processes. */
  readonly close: Cancel;
  #asking: Promise<Processes> | undefined;

  /** `ask` returns the nodes that run now. */
  constructor(
    private processes: Processes,
    private readonly ask: () => Promise<Processes>,
  ) {
    // oxlint-disable-next-line no-restricted-globals -- The timers of a clock would keep the program alive.
    const timer = setInterval(() => this.#forgetEnded(), checkMs).unref();
    this.close = () => clearInterval(timer);
  }

  async #connect(options: TcpNetConnectOpts): Promise<Socket> {
    const port = Number(options.port);
    // A node that has restarted has another process.
    if (!this.#runsAt(port)) this.processes = await (this.#asking ??= this.#askOnce());
    if (this.#runsAt(port)) return connect(options);
    throw Object.assign(new Error('the node has stopped'), { code: 'ECONNREFUSED' });
  }

  #askOnce(): Promise<Processes> {
    return this.ask().finally(() => (this.#asking = undefined));
  }

  #runsAt(port: number): boolean {
    this.#forgetEnded();
    return Object.keys(this.processes).some((url) => Number(new URL(url).port || 80) === port);
  }

  #forgetEnded(): void {
    this.processes = Object.fromEntries(Object.entries(this.processes).filter(([, pid]) => isRunning(pid)));
  }
}

/** The process of another user does not count. */
function isRunning(pid: number): boolean {
  return tryOr(() => process.kill(pid, 0), false);
}
