import type { IdempotencyKey, JobSpec, ReplyOf, RequestOf, createJob, sealJob } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { compareKey } from '../../core/idempotency-key.js';
import type { MemoryJob, MemoryContext } from './data.js';

type Create = RequestOf<typeof createJob>;

function compareWithStored({ data }: MemoryContext, { spec, key }: Create): ReturnType<typeof compareKey> {
  const held = key && data.keys.get(toRowKey(key, spec));
  const state = held && data.jobs.get(held.job)?.state;
  return compareKey(held && { ...held, state }, { job: spec.job, digest: key?.digest });
}

/** Returns the job that already has the key of a submission. */
export function findJobByKey(context: MemoryContext, request: Create): MemoryJob | undefined {
  if (!request.key || compareWithStored(context, request) === 'free') return undefined;
  const held = context.data.keys.get(toRowKey(request.key, request.spec));
  return held && context.data.jobs.get(held.job);
}

/** If the key belongs to another job, returns how the bodies of both submissions compare. Otherwise returns an empty object. */
export function compareStoredKey(context: MemoryContext, request: Create): Pick<ReplyOf<typeof createJob>, 'key'> {
  const verdict = compareWithStored(context, request);
  if (!request.key || verdict === 'free' || verdict === 'own') return {};
  const digest = context.data.keys.get(toRowKey(request.key, request.spec))?.digest;
  return { key: { verdict, digest } };
}

export function claimKey({ data }: MemoryContext, { spec, key }: Create): void {
  if (key) data.keys.set(toRowKey(key, spec), { job: spec.job, digest: key.digest });
}

/** Stores the digest of the complete body with the idempotency key of the job. */
export function sealKey({ data }: MemoryContext, { job, digest }: RequestOf<typeof sealJob>): void {
  for (const held of data.keys.values()) if (held.job === job) held.digest = digest;
}

export function releaseKey({ data }: MemoryContext, job: JobId): void {
  for (const [row, held] of data.keys) if (held.job === job) data.keys.delete(row);
}

export const hasKey = ({ data }: MemoryContext, spec: JobSpec, key: IdempotencyKey): boolean =>
  data.keys.get(toRowKey(key, spec))?.job === spec.job;

/** Neither owner nor key contains a space, so the combination is unique. */
const toRowKey = ({ owner, key }: IdempotencyKey, { options: { tenant } }: JobSpec): string =>
  tenant === undefined ? `${owner} ${key}` : `${owner} ${key} ${tenant}`;
