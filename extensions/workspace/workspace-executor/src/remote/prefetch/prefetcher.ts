import type { FileRequest, PathFacts } from '@das/contracts/file-protocol';
import type { Listing } from '@das/mount';
import type { WantedExtent } from '../../core/batches.js';
import type { FileLink } from '../file-link.js';
import type { SoftwareIndex } from '../software-index.js';

/** Paths of the work whose facts (`paths`), content (`inputs`) or attributes (`folders`) a part will probably need. */
export type PrefetchPaths = Pick<Extract<FileRequest, { ask: 'begin' }>, 'paths' | 'inputs' | 'folders'>;

/** `isInSequence`: the node has the extent before `wanted`. */
export interface Read {
  readonly kind: 'read';
  readonly wanted: WantedExtent;
  readonly isSoftware: boolean;
  readonly isInSequence: boolean;
}

/** A step of a part. With `start`, its predicted questions have been sent. */
export type Access =
  | { readonly kind: 'start' }
  | { readonly kind: 'stat'; readonly path: string; readonly facts: PathFacts }
  | { readonly kind: 'list'; readonly path: string; readonly listing: Listing }
  | { readonly kind: 'attributes'; readonly path: string; readonly facts: PathFacts | undefined }
  | Read;

/**
 * One way to fetch files before an item needs them, as the prefetcher of Buildbarn. It sends ordinary requests, and ignores their errors.
 * So a wrong prediction costs only time. docs/internals/mounts.md#prefetching has the gain of each one.
 */
export interface Prefetcher {
  /** Is called at most once for a part, with the paths that its first items name. */
  predict?(items: readonly string[]): Partial<PrefetchPaths>;
  /** Is called for each access of the part. A read is reported before its own request is sent. */
  observe(access: Access): void;
}

/** The software of a job, as a prefetcher uses it. */
export interface SoftwareSource {
  readonly link: Pick<FileLink, 'ask' | 'meter' | 'isIdle'>;
  readonly index: SoftwareIndex;
  /** Urgent extents pass the others, because a program is about to read them. */
  prefetch(extents: readonly WantedExtent[], isUrgent: boolean): void;
}
