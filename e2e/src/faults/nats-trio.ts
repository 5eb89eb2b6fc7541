import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ServerReaper, findNatsServer, freePort } from '@das/supervisor';
import { until } from '../support/harness.js';

interface ServerPorts {
  readonly name: string;
  readonly port: number;
  readonly route: number;
  readonly monitor: number;
}

/** A NATS cluster with three servers. Each server can be killed and restarted. */
export class NatsTrio {
  readonly token = 'trio-'.padEnd(32, 'x');
  readonly #running = new Map<string, ChildProcess>();
  readonly #serverReaper = new ServerReaper();

  private constructor(
    private readonly folder: string,
    private readonly binary: string,
    private readonly servers: readonly ServerPorts[],
  ) {}

  static async start(): Promise<NatsTrio> {
    const binary = findNatsServer(process.env['PATH']);
    const folder = await mkdtemp(join(tmpdir(), 'das-trio-'));
    const trio = new NatsTrio(folder, binary, await Promise.all(['one', 'two', 'three'].map(choosePorts)));
    try {
      await Promise.all(trio.names.map((name) => trio.restart(name)));
      for (const name of trio.names)
        await until(`${name} is connected to the other servers`, async () => {
          const { routes } = await trio.#query<{ routes: { remote_id: string }[] }>(name, 'routez');
          return new Set(routes.map((route) => route.remote_id)).size === trio.names.length - 1;
        });
      return trio;
    } catch (thrown) {
      await trio.stop();
      throw thrown;
    }
  }

  get names(): string[] {
    return this.servers.map(({ name }) => name);
  }
  /** The value of `DAS_NATS_URL` with which a node connects to this NATS cluster. */
  get url(): string {
    return this.servers.map(({ port }) => `nats://127.0.0.1:${port}`).join(',');
  }

  /** Returns the name of the server to which a service is connected. `connection`: the name of the connection, `<node>/<service>`. */
  async findServer(connection: string): Promise<string> {
    for (const name of this.#running.keys()) {
      const { connections } = await this.#query<{ connections: Array<{ name?: string }> }>(name, 'connz?limit=1000');
      if (connections.some((found) => found.name === connection)) return name;
    }
    throw new Error(`no server has a connection of ${connection}`);
  }

  async kill(name: string): Promise<void> {
    const child = this.#running.get(name);
    if (!child) return;
    const exited = new Promise((done) => child.once('exit', done));
    child.kill('SIGKILL');
    await exited;
    this.#running.delete(name);
  }

  /** Starts a server. Resolves when the server is healthy. */
  async restart(name: string): Promise<void> {
    const file = join(this.folder, `${name}.conf`);
    await writeFile(file, this.#config(this.servers.find((server) => server.name === name)!), { mode: 0o600 });
    const child = spawn(this.binary, ['--config', file], { stdio: 'ignore' });
    this.#running.set(name, child);
    const reapedServers = [...this.#running.values()].map(({ pid }) => ({ pid: pid ?? 0, signal: 'TERM' as const }));
    this.#serverReaper.watch(reapedServers);
    await until(
      `${name} is healthy`,
      async () => (await this.#query<{ status: string }>(name, 'healthz')).status === 'ok',
    );
  }

  async stop(): Promise<void> {
    await Promise.all(this.names.map((name) => this.kill(name)));
    await this.#serverReaper.dismiss();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #query<T>(name: string, path: string): Promise<T> {
    const { monitor } = this.servers.find((server) => server.name === name)!;
    return (await (await fetch(`http://127.0.0.1:${monitor}/${path}`)).json()) as T;
  }

  #config({ name, port, route, monitor }: ServerPorts): string {
    const routes = this.servers.map((server) => `nats://127.0.0.1:${server.route}`);
    return [
      `server_name: ${name}`,
      `listen: 127.0.0.1:${port}`,
      `http: 127.0.0.1:${monitor}`,
      'max_payload: 2MB',
      `authorization { token: ${JSON.stringify(this.token)} }`,
      `cluster { name: trio, listen: 127.0.0.1:${route}, routes: ${JSON.stringify(routes)} }`,
      `log_file: ${JSON.stringify(join(this.folder, `${name}.log`))}`,
      '',
    ].join('\n');
  }
}

async function choosePorts(name: string): Promise<ServerPorts> {
  const [port, route, monitor] = [
    await freePort('127.0.0.1'),
    await freePort('127.0.0.1'),
    await freePort('127.0.0.1'),
  ];
  return { name, port, route, monitor };
}
