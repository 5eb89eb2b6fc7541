import { join } from 'node:path';
import { BundleCache, type FetchBundle } from '@das/bundles';
import type { Clock, NodeId } from '@das/kernel';
import type { ObjectClient } from '@das/objects';
import { CLOCK, LOGGER, type Logger, NEW_ID, NODE_ID } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { ExecutorSettings, cacheBytesMax, getCodeCacheFolder } from '../config.js';
import { INPUT_OBJECTS, InputFiles } from '../files/input-files.js';
import { BundleLayers } from './bundle-layers.js';
import { JobBundles } from './job-bundles.js';

/** The bundles on the disk of this node. */
@Injectable()
export class BundleCaches {
  /** Bundles without their objects. A submission does not wait for large files, because its script is parsed here. */
  readonly small: BundleCache;
  /** Complete copies of the bundles that have objects. */
  readonly large: BundleCache;
  /** The bundles with files from the project of a submitter on another machine. */
  readonly ofJobs: JobBundles;
  readonly layers: BundleLayers;
  readonly #cacheOfJobs: BundleCache;

  constructor(
    @Inject(NODE_ID) node: NodeId,
    @Inject(CLOCK) clock: Clock,
    @Inject(NEW_ID) createId: () => string,
    @Inject(LOGGER) log: Logger,
    @Inject(INPUT_OBJECTS) objects: ObjectClient,
    settings: ExecutorSettings,
    files: InputFiles,
  ) {
    const folder = getCodeCacheFolder(settings, node);
    const fetch: FetchBundle = async (digest) => {
      const [object] = await objects.find([digest]);
      return object && objects.read(object);
    };
    const onFault = (message: string): void => log.warn({}, message);
    const base = { clock, createId, bytesMax: cacheBytesMax.code, onFault, fetch };
    const placeObject = files.placeObject.bind(files);
    this.small = new BundleCache({ ...base, folder });
    this.large = new BundleCache({ ...base, folder: join(folder, 'large'), placeObject });
    // With this limit, the cache deletes what a crash has left.
    this.#cacheOfJobs = new BundleCache({ ...base, bytesMax: 0, folder: join(folder, 'jobs'), placeObject });
    this.ofJobs = new JobBundles(this.#cacheOfJobs);
    const fetchLayer: FetchBundle = async (digest) => {
      const [object] = await objects.find([digest]);
      if (object) await files.checkSpace('node_modules', object.bytes);
      return object && objects.read(object);
    };
    const layers = new BundleCache({ ...base, kind: 'layer', folder: join(folder, 'layers'), fetch: fetchLayer });
    this.layers = new BundleLayers(layers, join(folder, 'merged'), createId);
  }

  /** @throws the system error if a folder cannot be created. */
  async open(): Promise<void> {
    await this.small.open();
    await this.large.open();
    await this.#cacheOfJobs.open();
    await this.layers.open();
  }
}
