import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { BundleFile } from '@das/bundles';
import { type ErrorCode, Fault, readObjectPage } from '@das/contracts';
import type { Clock, JobId, NodeId } from '@das/kernel';
import { type DirectPages, ObjectCache, ObjectClient, type ObjectLease } from '@das/objects';
import { type Logger, CLOCK, LOGGER, NEW_ID, NODE_ID } from '@das/platform';
import { removeFolder } from '@das/sandbox';
import { NodeIncompatibleError, type Page, type Pages, type PooledWorker } from '@das/workers';
import type { StoreClient } from '@das/store-client';
import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { ExecutorSettings, cacheBytesMax, getCodeCacheFolder, isSshHost } from '../config.js';
import type { StopSignal } from '../store/stop-signal.js';
import { WorkersService } from '../workers/workers.service.js';
import { FilePages, listFirstObjects } from './file-pages.js';
import type { OpenedObject } from './script-objects.js';
import { WorkerFiles, areLinksSafe, linkOrCopy } from './worker-files.js';

/** Injection token for the client that {@link connectForInput} returns. */
export const INPUT_OBJECTS = Symbol('InputObjects');

interface BoundFiles {
  readonly files: WorkerFiles;
  /** Path of the folder in the sandbox. */
  readonly path: string;
}

/** The input files of jobs on this node: a cache of objects, and a folder for each worker that needs files. */
@Injectable()
export class InputFiles implements OnModuleInit {
  readonly #workers = new WeakMap<PooledWorker, Promise<BoundFiles>>();
  readonly #root: string;
  readonly #cache: ObjectCache;
  /** If false, the cache is empty while no worker has files. */
  readonly #keepsObjects: boolean;
  #liveWorkers = 0;

  constructor(
    @Inject(NODE_ID) node: NodeId,
    @Inject(CLOCK) clock: Clock,
    @Inject(NEW_ID) private readonly createId: () => string,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(INPUT_OBJECTS) private readonly objects: ObjectClient,
    settings: ExecutorSettings,
    private readonly workers: WorkersService,
  ) {
    const { DAS_OBJECTS: storage } = settings;
    // Sandboxes can mount only folders that are in the code cache.
    this.#root = join(getCodeCacheFolder(settings, node), 'workers');
    // An SSH host is only borrowed, so it keeps no input of a job.
    this.#keepsObjects = !isSshHost(settings);
    this.#cache = new ObjectCache({
      folder: join(getCodeCacheFolder(settings, node), 'objects'),
      bytesMax: cacheBytesMax.files,
      clock,
      createId,
      objects,
      ...(storage?.startsWith('/') === true && { storage }),
      onFault: (message) => log.warn({}, message),
    });
  }

  /** Opens the cache, and deletes the folders of earlier workers. @throws the system error if the folder cannot be created. */
  async onModuleInit(): Promise<void> {
    const root = this.#root;
    // Without a sandbox, a script can change these folders. A file that cannot be deleted must not prevent the start.
    await removeFolder(root).catch((err: unknown) => this.log.warn({ err }, `old files in ${root} cannot be deleted`));
    await mkdir(root, { recursive: true, mode: 0o711 });
    await this.#cache.open();
    if (!this.#keepsObjects) await this.#cache.deleteUnused();
  }

  /**
   * Returns the path of the worker's folder in the sandbox. The first call creates the folder.
   * @throws NotStartedError; the system error if the folder cannot be created.
   */
  async open(worker: PooledWorker): Promise<string> {
    return (await this.#bind(worker)).path;
  }

  /**
   * Copies an object to the folder of a worker.
   * @throws Fault OBJECT_NOT_FOUND if the job does not refer to the object; the errors of {@link open} and {@link ObjectCache.lease}.
   */
  async openObject(worker: PooledWorker, sha256: string, job: JobId): Promise<OpenedObject> {
    // A script may know the digest of another job's file, but must not be able to read that file.
    if (!(await this.objects.isHeld(sha256, job)))
      throw new Fault(
        'OBJECT_NOT_FOUND',
        `the job does not refer to the object ${sha256.slice(0, 12)}…; name it in the field \`objects\` of the submission`,
      );
    const { files, path } = await this.#bind(worker);
    const folder = `o-${this.createId()}`;
    return { remove: await files.add(folder, sha256, sha256), path: join(path, folder, sha256) };
  }

  /**
   * Creates a file of a bundle from its object. The bundles of a node share one copy of an object, if the sandbox protects it.
   * @throws Fault CODE_NOT_FOUND, CODE_CORRUPT or CODE_INVALID; NodeIncompatibleError if the file does not fit on the disk.
   */
  async placeObject({ path: name, digest, bytes, executable }: BundleFile, path: string): Promise<void> {
    let lease: ObjectLease | undefined;
    try {
      lease = await this.#cache.lease(digest);
      if (lease.bytes !== bytes)
        throw new Fault('CODE_INVALID', `it has ${lease.bytes} bytes, but the manifest states ${bytes}`);
      const canLink = areLinksSafe(this.workers.sandbox.layer) && !executable;
      await linkOrCopy(this.#cache, lease, path, { canLink, executable });
    } catch (error) {
      throw error instanceof Fault ? toBundleError(name, error) : error;
    } finally {
      lease?.release();
    }
  }

  /** Makes room on the disk for a part of a bundle. @throws NodeIncompatibleError if that is not possible. */
  async checkSpace(name: string, bytes: number): Promise<void> {
    try {
      await this.#cache.space.use(bytes, () => Promise.resolve());
    } catch (error) {
      throw error instanceof Fault ? toBundleError(name, error) : error;
    }
  }

  #bind(worker: PooledWorker): Promise<BoundFiles> {
    const bound = this.#workers.get(worker) ?? this.#create(worker);
    this.#workers.set(worker, bound);
    return bound;
  }

  async #create(worker: PooledWorker): Promise<BoundFiles> {
    const files = await WorkerFiles.create(this.#root, this.createId(), this.#cache, this.workers.sandbox.layer);
    this.#liveWorkers += 1;
    // After an error, the next start of the node deletes the folder.
    worker.gone.then(() => this.#release(files)).catch(() => undefined);
    return { files, path: await worker.process.bind(files.folder, 'files') };
  }

  async #release(files: WorkerFiles): Promise<void> {
    this.#liveWorkers -= 1;
    await files.remove();
    if (this.#liveWorkers === 0 && !this.#keepsObjects) await this.#cache.deleteUnused();
  }

  /** Fetches the first files of a part in advance, while the part waits for a slot. @throws the errors of {@link ObjectCache.lease}. */
  async fetch(page: Page | undefined): Promise<void> {
    for (const object of page === undefined ? [] : listFirstObjects(page)) await this.#cache.ensure(object);
  }

  /** Returns the items of a part whose items are files. */
  async createPages(worker: PooledWorker, pages: Pages, from: number): Promise<FilePages> {
    return new FilePages(pages, (await this.#bind(worker)).files, from);
  }
}

/** Decides whether an error of an included file fails the job, or only excludes this node. */
function toBundleError(name: string, fault: Fault): Error {
  const message = `the included file ${name}: ${fault.message}`;
  const hint = 'submit the job again with das run, which sends the file again';
  if (fault.code === 'OBJECTS_FULL') return new NodeIncompatibleError(fault.code, message, fault.hint ?? '');
  if (fault.code === 'OBJECT_NOT_FOUND') return new Fault('CODE_NOT_FOUND', message, { hint });
  if (fault.code === 'OBJECT_DAMAGED') return new Fault('CODE_CORRUPT', message, { hint });
  return fault.code === 'CODE_INVALID' ? new Fault(fault.code, message, { hint }) : fault;
}

/**
 * Maximum time for which an attempt waits for the object storage, by the code of the fault (ms). After REQUEST_TIMEOUT, the attempt waits
 * longer, because the storage may only be busy.
 */
const waitMs: Partial<Record<ErrorCode, number>> = { OBJECTS_UNAVAILABLE: 2_000, REQUEST_TIMEOUT: 20_000 };

/**
 * Returns a client that reads the code and the input files of attempts. While the database is unavailable, each request waits. If only the
 * object storage is unavailable, a request throws NodeIncompatibleError after {@link waitMs}, so that other jobs can use the slot.
 */
export function connectForInput(
  clock: Clock,
  createId: () => string,
  store: StoreClient,
  { signal }: StopSignal,
  direct: DirectPages,
): ObjectClient {
  // Time of the first failed request since the last successful one. All requests share this time, so that they give up together.
  let failingSince: number | undefined;
  return new ObjectClient(
    async (operation, body, raw) => {
      const isRead = operation.name === readObjectPage.name;
      const endIfAway = ({ code, message }: Fault): void => {
        if (!isRead || waitMs[code] === undefined) return;
        failingSince ??= clock.monotonic();
        if (clock.monotonic() - failingSince < waitMs[code]) return;
        throw new NodeIncompatibleError(
          'OBJECTS_UNAVAILABLE',
          message,
          'the job continues when the storage is available again',
        );
      };
      const reply = await store.askUntilReply(operation, body, signal, raw, endIfAway);
      if (isRead) failingSince = undefined;
      return reply;
    },
    createId,
    direct,
  );
}
