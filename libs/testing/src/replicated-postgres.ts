import { appendFile, chown, cp, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type PostgresServer, ServerReaper, startPostgres } from '@das/embedded-servers';
import { queryOnce } from './postgres.js';

/** Settings for replication. With `synchronous`, a commit succeeds only when both servers have written it to disk. */
const settings = { wal_level: 'replica', max_wal_senders: 4, authentication_timeout: 60 };
const synchronous = { ...settings, synchronous_standby_names: '*' };

/** A Postgres server and its synchronous standby. Each has its own folder. Both use the same programs as `das up`. */
export class ReplicatedPostgres {
  private constructor(
    private readonly folder: string,
    readonly primary: PostgresServer,
    readonly standby: PostgresServer,
    private readonly serverReaper: ServerReaper,
  ) {}

  static async start(): Promise<ReplicatedPostgres> {
    const folder = await mkdtemp(join(tmpdir(), 'das-replicated-'));
    const serverReaper = new ServerReaper();
    const started: PostgresServer[] = [];
    const watchServer = (server: PostgresServer): PostgresServer => {
      started.push(server);
      serverReaper.watch(started.map(({ pid }) => ({ pid, signal: 'INT' })));
      return server;
    };
    try {
      const bin = process.env['DAS_PG_BIN'];
      const primary = watchServer(await startPostgres({ dir: join(folder, 'primary'), bin, settings: synchronous }));
      await primary.stop();
      await copyAsStandby(folder, primary.adminUrl);
      await primary.restart();
      const standby = watchServer(await startPostgres({ dir: join(folder, 'standby'), bin, settings }));
      // This commit waits until the standby has connected.
      await queryOnce(primary.adminUrl, `select pg_logical_emit_message(true, 'test', '')`);
      return new ReplicatedPostgres(folder, primary, standby, serverReaper);
    } catch (thrown) {
      await Promise.all(started.map((server) => server.stop()));
      await serverReaper.dismiss();
      await rm(folder, { recursive: true, force: true });
      throw thrown;
    }
  }

  /** A URL that contains the addresses of both servers. The primary is the first one. */
  get url(): string {
    const { host } = new URL(this.standby.url);
    return this.primary.url.replace(/@[^/]*/, (place) => `${place},${host}`);
  }

  /** Makes the standby the new primary. Resolves when it accepts writes. */
  async promote(): Promise<void> {
    await queryOnce(this.standby.adminUrl, 'select pg_promote(true, 60)');
  }

  /**
   * Interrupts the wait of all commits that wait for the standby. These commits become visible on the primary, although the standby does not have
   * them. Resolves with their number.
   */
  async interruptCommits(how: 'cancel' | 'terminate'): Promise<number> {
    const text = `select pg_${how}_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'`;
    return (await queryOnce(this.primary.adminUrl, text)).length;
  }

  async stop(): Promise<void> {
    await Promise.all([this.primary.stop(), this.standby.stop()]);
    await this.serverReaper.dismiss();
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** Copies the files of the stopped primary, and configures the copy as its standby. The owner and the modes of the files do not change. */
async function copyAsStandby(folder: string, primaryUrl: string): Promise<void> {
  const from = join(folder, 'primary');
  const to = join(folder, 'standby');
  await cp(from, to, { recursive: true, preserveTimestamps: true });
  const { uid, gid } = await stat(join(from, 'data'));
  await changeOwner(join(to, 'data'), uid, gid);
  const { hostname, port, username, password } = new URL(primaryUrl);
  const connection = `host=${hostname} port=${port} user=${username} password=${password} application_name=standby`;
  await appendFile(join(to, 'data', 'postgresql.auto.conf'), `primary_conninfo = '${connection}'\n`);
  await writeFile(join(to, 'data', 'standby.signal'), '');
  await chown(join(to, 'data', 'standby.signal'), uid, gid);
}

async function changeOwner(folder: string, uid: number, gid: number): Promise<void> {
  await chown(folder, uid, gid);
  for (const entry of await readdir(folder, { recursive: true })) await chown(join(folder, entry), uid, gid);
}
