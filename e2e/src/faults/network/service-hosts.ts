import type { ChildProcess } from 'node:child_process';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServiceName } from '@das/contracts';
import { findNatsServer } from '@das/embedded-servers';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { allowGates } from '../../support/gate.js';
import { needsCluster, patientDetectors, repository } from '../../support/harness.js';
import type { Rest } from '../../support/rest.js';
import type { Command } from '../../support/two-machines.js';
import { User, firstWord, onHost, stopProgram } from './programs.js';
import { Site } from './site.js';

/** The services of node-1, by their hosts. */
const ofNode = {
  membership: 'membership',
  election: 'election',
  telemetry: 'telemetry',
  'node-1': 'job-splitter',
} as const;
/** No host loses its connection, so a request can wait for a busy machine (ms). */
export const requestMs = 60_000;

/**
 * A cluster for the tests of one file, in which each service has what a container would give it: its own host name, address and home. All
 * read the files of `das cluster setup`. NATS and Postgres run on the host `bus`.
 */
export class ServiceHosts {
  readonly folder = createTestFolder();
  /** The hosts with their services. */
  readonly services: readonly (readonly [host: string, service: ServiceName])[];
  readonly containers = new Map<string, Command>();
  readonly #helpers: ChildProcess[] = [];
  site!: Site;
  user!: User;
  rest!: Rest;
  nats!: Command;
  postgres!: ChildProcess;

  /** Each of the `replicas` is a node with the name of its host. */
  constructor(private readonly replicas: Readonly<Record<string, ServiceName>>) {
    needs('root', 'tun', 'iproute');
    needsCluster();
    this.services = Object.entries({ ...ofNode, ...replicas });
    beforeAll(() => this.#start(), 400_000);
    afterAll(async () => {
      for (const host of this.containers.keys()) await this.site.halt(host);
      await Promise.all(this.#helpers.map(stopProgram));
      await this.site?.remove();
    });
  }

  get url(): string {
    return `https://${this.site.network.address('node-1')}:8080`;
  }

  readToken = async (): Promise<string> => (await readFile(join(this.folder, 'admin/token'), 'utf8')).trim();

  /** Runs `das` as the admin on the host `bus`. */
  runDas(...words: string[]): Command {
    const admin = join(this.folder, 'admin');
    const env = [`DAS_URL=${this.url}`, `DAS_TOKEN_FILE=${admin}/token`, `DAS_CA_FILE=${admin}/ca.crt`];
    return this.site.boot('bus', words, env);
  }

  startContainer(host: string): Command {
    const named = ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', host];
    const env = [
      `DAS_NODE_SERVICES=${new Map(this.services).get(host)}`,
      'DAS_HEALTH_PORT=8081',
      ...(host in this.replicas ? ['DAS_NODE=', 'DAS_REST_URL='] : []),
    ];
    const program = [
      process.execPath,
      `--env-file=${this.folder}/nodes/node-1.env`,
      process.env['DAS_NODE_PROGRAM'] ?? join(repository, 'apps/node/dist/main.js'),
    ];
    const container = this.site.start(host, [...named, 'env', ...env, ...program]);
    this.containers.set(host, container);
    return container;
  }

  startNats(): void {
    this.nats = this.site.start('bus', [findNatsServer(process.env['PATH']), '-c', join(this.folder, 'bus/bus.conf')]);
  }

  /** Resolves with the URL of the database. It stays the same after a restart. */
  async startPostgres(): Promise<string> {
    this.postgres = this.#startHelper(
      'postgres',
      join(this.folder, 'postgres'),
      this.site.network.address('bus'),
      '5432',
    );
    return (await firstWord<{ url: string }>(this.postgres, 'Postgres')).url;
  }

  #startHelper(...words: string[]): ChildProcess {
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: join(this.folder, 'admin/ca.crt') };
    const child = onHost(this.site.network, 'bus', [process.execPath, join(__dirname, 'on-host.mjs'), ...words], env);
    this.#helpers.push(child);
    return child;
  }

  async #start(): Promise<void> {
    await chmod(this.folder, 0o711);
    const hosts = this.services.map(([host]) => host);
    const env = { ...allowGates, ...patientDetectors, DAS_CONNECT_TIMEOUT_MS: '0' };
    this.site = await Site.of(['bus', 'worker', ...hosts], env);
    for (const host of ['bus', 'node-1']) await this.site.nameHost(host, host);
    await this.site.dasOn('bus', 'cluster', 'setup', '--out', this.folder, '--control', 'node-1');
    this.startNats();
    await writeFile(join(this.folder, 'nodes/database-url'), await this.startPostgres());
    const client = this.#startHelper('user');
    this.user = new User(client);
    await firstWord(client, 'the user');
    this.rest = this.user.rest(this.url, await this.readToken(), requestMs);
    for (const container of hosts.map((host) => this.startContainer(host))) await container.printed(/ is up/);
  }
}
