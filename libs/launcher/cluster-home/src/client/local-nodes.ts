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
 * Creates an agent that connects only to the running nodes of a local cluster. Without TLS, nothing else identifies a node: after it has
 * stopped, any user of this machine can open its port and wait for the token.
 */
export function createLocalAgent(runsAt: (port: number) => Promise<boolean>): Agent {
  const open = async (options: TcpNetConnectOpts): Promise<Socket> => {
    if (await runsAt(Number(options.port))) return connect(options);
    throw Object.assign(new Error('the node has stopped'), { code: 'ECONNREFUSED' });
  };
  const createConnection = (options: TcpNetConnectOpts, done: (error: unknown, socket?: Socket) => void): void =>
    void open(options).then((socket) => done(null, socket), done);
  return Object.assign(new Agent({ keepAlive: true, timeout: idleMs }), { createConnection });
}

/** Returns whether one of the URLs has this port. */
export const hasPort = (urls: readonly string[], port: number): boolean =>
  urls.some((url) => Number(new URL(url).port || 80) === port);

/** The running nodes of a local cluster, for a client that does not read the home. */
export class LocalNodes {
  readonly agent = createLocalAgent((port) => this.#check(port));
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

  async #check(port: number): Promise<boolean> {
    // A node that has restarted has another process.
    if (this.#runsAt(port)) return true;
    this.#asking ??= this.ask().finally(() => (this.#asking = undefined));
    this.processes = await this.#asking;
    return this.#runsAt(port);
  }

  #runsAt(port: number): boolean {
    this.#forgetEnded();
    return hasPort(Object.keys(this.processes), port);
  }

  #forgetEnded(): void {
    this.processes = Object.fromEntries(Object.entries(this.processes).filter(([, pid]) => isRunning(pid)));
  }
}

/** The process of another user does not count. */
function isRunning(pid: number): boolean {
  return tryOr(() => process.kill(pid, 0), false);
}
