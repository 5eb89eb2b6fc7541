/*
 * The format of the jobs of `Pool.submit` (ADR 31). The cluster keeps such a job across deployments, so a later version of this package must
 * still read it. A browser loads this file too.
 */
import type { JobView } from '@das/contracts';
import type { StoredValue } from './wire.js';

/** The option `context` of a job that calls the function `name` of a `pool` for each item, or for each batch. */
export type JobContext = {
  readonly poolJob: { readonly name: string; readonly pool?: string; readonly isBatched?: true };
};

/** Stands for an item or a result that is not plain JSON. */
export interface Envelope {
  readonly $value: StoredValue;
}

/** In any other job, an object that looks like an envelope is ordinary data. */
export const isPoolJob = ({ context }: Pick<JobView, 'context'>): boolean => context?.['poolJob'] !== undefined;

/** Returns the name of the function that the job of a pool calls. For any other job, it is undefined. */
export const readCallName = ({ context }: Pick<JobView, 'context'>): string | undefined =>
  (context as Partial<JobContext> | undefined)?.poolJob?.name;

/** Data with the key `$value` is itself put into an envelope. So in the job of a pool, nothing else has this key. */
export const isEnvelope = (value: unknown): value is Envelope =>
  typeof value === 'object' && value !== null && Object.hasOwn(value, '$value');
