import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ServerReaper, freePort } from '@das/embedded-servers';
import { until } from '../support/harness.js';

const keys = { id: 'das-test', secret: 'das-test-secret' };
const bucket = 'das-test';

/** A MinIO server, which is compatible with S3. It can be killed and restarted with the same data. */
export class Minio {
  #child: ChildProcess | undefined;
  readonly #serverReaper = new ServerReaper();

  private constructor(
    private readonly program: string,
    private readonly folder: string,
    private readonly port: number,
  ) {}

  static async start(program: string): Promise<Minio> {
    const folder = await mkdtemp(join(tmpdir(), 'das-minio-'));
    const server = new Minio(program, folder, await freePort('127.0.0.1'));
    try {
      // Creates the bucket. MinIO treats each folder in its data folder as a bucket.
      await mkdir(join(folder, bucket));
      await server.restart();
      return server;
    } catch (thrown) {
      await server.stop();
      throw thrown;
    }
  }

  /** The environment variables with which a node stores its objects on this server. */
  get env(): Readonly<Record<string, string>> {
    return {
      DAS_OBJECTS: `s3://${bucket}/cluster`,
      AWS_ENDPOINT_URL: `http://127.0.0.1:${this.port}`,
      AWS_ACCESS_KEY_ID: keys.id,
      AWS_SECRET_ACCESS_KEY: keys.secret,
      AWS_REGION: 'us-east-1',
    };
  }

  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined) return;
    const exited = once(child, 'exit');
    child.kill('SIGKILL');
    await exited;
  }

  /** Starts the server. Resolves when it accepts requests. */
  async restart(): Promise<void> {
    const address = `127.0.0.1:${this.port}`;
    const child = spawn(this.program, ['server', this.folder, '--address', address, '--quiet'], {
      env: { HOME: this.folder, MINIO_ROOT_USER: keys.id, MINIO_ROOT_PASSWORD: keys.secret },
      stdio: 'ignore',
    });
    this.#child = child;
    this.#serverReaper.watch([{ pid: child.pid ?? 0, signal: 'TERM' }]);
    await until('MinIO is ready', async () => (await fetch(`http://${address}/minio/health/ready`)).ok);
  }

  async stop(): Promise<void> {
    await this.kill();
    await this.#serverReaper.dismiss();
    await rm(this.folder, { recursive: true, force: true });
  }
}
