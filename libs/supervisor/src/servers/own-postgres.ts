import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type Component, Resource } from '../lifecycle.js';
import { createPostgresSearch } from '../postgres/binaries.js';
import { startPostgres } from '../postgres/postgres.js';
import { openSocketFolder } from '../postgres/socket-folder.js';
import { type WatchedServer, watchServer } from '../server-watch.js';
import type { Database, MachineContext } from './machine.js';

/** The Postgres of a home. */
export class OwnPostgres implements Component, Database {
  url: string | undefined;
  #onUrl: () => void = () => undefined;
  /** Resolves when {@link url} is known, which is before the slow steps of the start. */
  readonly hasUrl = new Promise<void>((resolve) => (this.#onUrl = resolve));
  readonly #postgres = new Resource(
    (signal) => this.#open(signal),
    (server) => server.stop(),
  );

  constructor(private readonly context: MachineContext) {}

  get servers(): Database['servers'] {
    return { postgres: this.#postgres.value };
  }

  /** Resolves when the server accepts connections. @throws StartError. */
  async start(signal: AbortSignal): Promise<void> {
    await this.#postgres.start(signal);
    this.context.watch.onChange();
  }

  stop(): Promise<void> {
    return this.#postgres.stop();
  }

  async #open(signal: AbortSignal): Promise<WatchedServer> {
    const { home, options, watch } = this.context;
    const dir = join(home, 'postgres');
    await mkdir(dir, { recursive: true, mode: 0o711 });
    // The services never create the folder for objects, because a missing folder can also mean that a file system is not mounted.
    await mkdir(join(home, 'objects'), { recursive: true, mode: 0o700 });
    const socketFolder = await openSocketFolder(dir);
    const onUrl = (url: string): void => ((this.url = url), this.#onUrl());
    const server = await startPostgres({ dir, socketFolder, ...createPostgresSearch(options.env), onUrl }, signal);
    return watchServer(home, 'postgres', server, watch);
  }
}
