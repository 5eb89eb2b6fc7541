import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type Component, Resource } from '../lifecycle.js';
import { createPostgresSearch } from '../postgres/binaries.js';
import { startPostgres } from '../postgres/postgres.js';
import { openSocketFolder } from '../postgres/socket-folder.js';
import { WatchedServer } from '../server-watch.js';
import type { Database, MachineContext } from './machine.js';

/** The Postgres of a home. It starts in the background, and {@link running} rejects with a StartError. */
export class OwnPostgres implements Component, Database {
  url: string | undefined;
  running: Promise<void> | undefined;
  #onUrl: () => void = () => undefined;
  readonly #hasUrl = new Promise<void>((resolve) => (this.#onUrl = resolve));
  readonly #postgres = new Resource(
    () => this.#open(),
    (server) => server.stop(),
  );

  constructor(private readonly context: MachineContext) {}

  get servers(): Database['servers'] {
    return { postgres: this.#postgres.value };
  }

  start(): void {
    this.running = this.#postgres.start().then(this.context.watch.onChange);
    // Later components wait for it, unless one of them fails first.
    this.running.catch(() => undefined);
  }

  /** The URL is known before the server runs. */
  waitForUrl(): Promise<void> {
    return Promise.race([this.#hasUrl, this.running]);
  }

  stop(): Promise<void> {
    return this.#postgres.stop();
  }

  async #open(): Promise<WatchedServer> {
    const { home, options, watch } = this.context;
    const dir = join(home, 'postgres');
    await mkdir(dir, { recursive: true, mode: 0o711 });
    // The services never create the folder for objects, because a missing folder can also mean that a file system is not mounted.
    await mkdir(join(home, 'objects'), { recursive: true, mode: 0o700 });
    const socketFolder = await openSocketFolder(dir);
    const onUrl = (url: string): void => ((this.url = url), this.#onUrl());
    const server = await startPostgres({ dir, socketFolder, ...createPostgresSearch(options.env), onUrl });
    return new WatchedServer('Postgres', server, watch, join(dir, 'postgres.log'));
  }
}
