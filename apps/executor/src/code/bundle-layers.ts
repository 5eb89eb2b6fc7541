import { chmod, lstat, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { BundleCache, BundleLayer, BundleLease } from '@das/bundles';
import { Fault } from '@das/contracts';
import { succeeds } from '@das/kernel';
import { WorkerView } from '@das/sandbox';

/** The files of a bundle, as a worker receives them. */
export interface CodeFolders {
  readonly folder: string;
  /** The folder from which the sandbox must fill the empty folders in `folder`. */
  readonly layer?: string;
  /** Must be called when the worker has exited. Can be called more than once. */
  readonly release: () => void;
}

/** The layers of bundles on this node: their npm packages, which are unpacked once for all versions of the code (ADR 9). */
export class BundleLayers {
  /** `mergedFolder` must be on the file system of the caches. */
  constructor(
    private readonly cache: BundleCache,
    private readonly mergedFolder: string,
    private readonly createId: () => string,
  ) {}

  /** Opens the cache, and deletes the folders of earlier workers. @throws the system error if a folder cannot be created. */
  async open(): Promise<void> {
    await this.cache.open();
    // Without a sandbox, a script can change these folders. A file that cannot be deleted must not prevent the start.
    await succeeds(rm(this.mergedFolder, { recursive: true, force: true }));
    await mkdir(this.mergedFolder, { recursive: true });
    // The workers of root run as other users. They must reach their own folder, but not find the others.
    await chmod(this.mergedFolder, 0o711);
  }

  /** Fetches a layer before it is needed. @throws the errors of {@link BundleCache.lease}. */
  async ensure({ digest }: BundleLayer): Promise<void> {
    await this.cache.ensure(digest);
  }

  /**
   * Returns the folders of a bundle with its layer. The result also releases `bundle`. Unless the worker `canAddLayer`, it gets one tree of
   * hard links to both. A symbolic link would not do, because Node.js resolves the imports of a package from its real path.
   * @throws Fault CODE_INVALID if the layer lacks a folder; the errors of {@link BundleCache.lease}; NotStartedError.
   */
  async lease(bundle: BundleLease, { digest, folders }: BundleLayer, canAddLayer: boolean): Promise<CodeFolders> {
    const layer = await this.cache.lease(digest);
    let view: WorkerView | undefined;
    const release = (): void => {
      bundle.release();
      layer.release();
      void view?.remove();
    };
    try {
      await Promise.all(folders.map((folder) => checkFolder(layer, folder)));
      if (canAddLayer) return { folder: bundle.folder, layer: layer.folder, release };
      view = await WorkerView.create(this.mergedFolder, this.createId());
      const folder = await view.bind(bundle.folder, 'code');
      await view.addLayer(layer.folder);
      return { folder, release };
    } catch (error) {
      release();
      throw error;
    }
  }
}

async function checkFolder(layer: BundleLease, folder: string): Promise<void> {
  if ((await lstat(join(layer.folder, folder)).catch(() => undefined))?.isDirectory() === true) return;
  throw new Fault('CODE_INVALID', `the layer of the code bundle has no folder ${folder}`, {
    field: 'code',
    expected: 'a layer with each folder that the manifest takes from it',
  });
}
