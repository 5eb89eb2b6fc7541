import type { RemoteJob } from '../remote-job.js';
import { isWork } from './inputs.js';
import type { Access, Prefetcher, PrefetchPaths } from './prefetcher.js';

const outputFoldersMax = 2;

/** Asks for the paths that earlier items have derived from their names, and for the folders in which they have created files. */
export class DerivedPathPrefetcher implements Prefetcher {
  #learn: ((path: string) => void) | undefined;

  constructor(private readonly job: Pick<RemoteJob, 'profile'>) {}

  predict(items: readonly string[]): Partial<PrefetchPaths> {
    const { patterns, outputFolders } = this.job.profile;
    this.#learn = patterns.watch(items);
    return { paths: patterns.predict(items), folders: [...outputFolders] };
  }

  observe(access: Access): void {
    const { profile } = this.job;
    if (access.kind === 'stat' && isWork(access.facts)) this.#learn?.(access.path);
    // The kernel reads the access control list of a folder before it creates a file there.
    if (access.kind === 'attributes' && access.facts?.entry?.kind === 'folder')
      profile.outputFolders = [...new Set([access.path, ...profile.outputFolders])].slice(0, outputFoldersMax);
  }
}
