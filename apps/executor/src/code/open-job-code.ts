import type { StoreClient } from '@das/store-client';
import { join } from 'node:path';
import { BundleCache, type FetchBundle } from '@das/bundles';
import type { ObjectClient } from '@das/objects';
import type { FoundPython, ToolSandbox } from '@das/sandbox';
import type { ServiceContext } from '@das/platform';
import { CodeCache } from './code-cache.js';
import { type ExecutorConfig, cacheBytesMax, getCodeCacheFolder, getPipSources } from '../config.js';
import type { InputFiles } from '../files/input-files.js';
import { JobBundles } from './job-bundles.js';
import { JobCode } from './job-code.js';
import { PackageLayers } from './package-layers.js';

/** Opens the caches for code, on disk and in memory. @throws the system error if the folder cannot be created. */
export async function openJobCode(
  { clock, createId, log, node }: Pick<ServiceContext, 'node' | 'clock' | 'createId' | 'log'>,
  config: ExecutorConfig,
  { python, tools: sandbox }: { readonly python: FoundPython; readonly tools: ToolSandbox },
  store: StoreClient,
  { objects, files }: { readonly objects: ObjectClient; readonly files: InputFiles },
  signal: AbortSignal,
): Promise<JobCode> {
  const folder = getCodeCacheFolder(config, node);
  const base = {
    clock,
    createId,
    bytesMax: cacheBytesMax.code,
    onFault: (message: string) => log.warn({}, message),
  };
  const fetch: FetchBundle = async (digest) => {
    const [object] = await objects.find([digest]);
    return object && objects.read(object);
  };
  const bundles = new BundleCache({ ...base, folder, fetch });
  await bundles.open();
  const placeObject = files.placeObject.bind(files);
  const largeBundles = new BundleCache({ ...base, folder: join(folder, 'large'), fetch, placeObject });
  await largeBundles.open();
  // With this limit, the cache deletes what a crash has left.
  const ofJobs = new BundleCache({ ...base, bytesMax: 0, folder: join(folder, 'jobs'), fetch, placeObject });
  await ofJobs.open();
  const jobBundles = new JobBundles(ofJobs);
  const sources = getPipSources(config);
  const layers = new PackageLayers({ ...base, folder: join(folder, 'packages'), python, sources, sandbox });
  await layers.open();
  const texts = new CodeCache(store, signal);
  return new JobCode({ node, texts, bundles, largeBundles, jobBundles, layers, objects, files });
}
