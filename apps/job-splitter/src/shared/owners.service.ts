import { Fault, getJob, getOwner, hasScope } from '@das/contracts';
import type { JobId } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { StoreClient, createUnknownJobFault } from '@das/store-client';
import { Injectable } from '@nestjs/common';
import { type Identity, getVisibleOwner, requireScope } from './caller.js';

const ownersMax = 10_000;

interface Owner {
  readonly user: string;
  readonly feederToken: string | undefined;
}

/** Decides which jobs a caller can see. The job of another user looks like a job that does not exist. */
@Injectable()
export class OwnersService {
  /** The owner of a job never changes. */
  readonly #owners = new LRUCache<JobId, Owner>({ max: ownersMax });

  constructor(private readonly store: StoreClient) {}

  /** Returns the ID of a job that the caller can see. `last` is the caller's own newest job. @throws Fault JOB_NOT_FOUND. */
  async resolve(caller: Identity, id: string, filter: { readonly once?: boolean } = {}): Promise<JobId> {
    const job = await this.store.resolve(id, { ...filter, owner: caller.user });
    if (id === 'last' || (await this.#canSee(caller, job))) return job;
    throw createUnknownJobFault(id);
  }

  /** Omits the entries about jobs that the caller cannot see, or whose owner is unknown because the store is unavailable. */
  async filter<T extends { readonly job?: JobId | undefined }>(caller: Identity, entries: readonly T[]): Promise<T[]> {
    const hidden = new Set<JobId | undefined>();
    const jobs = [...new Set(entries.flatMap(({ job }) => job ?? []))];
    await Promise.all(jobs.map(async (job) => (await this.#canSee(caller, job).catch(() => false)) || hidden.add(job)));
    return entries.filter(({ job }) => !hidden.has(job));
  }

  /** Guards an action that can reveal the secrets of a job. `what` names it. @throws Fault SCOPE_MISSING unless the caller is its owner or an admin. */
  async requireOwner(caller: Identity, job: JobId, what: string): Promise<void> {
    if (!hasScope(caller.scopes, 'admin') && !(await this.#isOwner(caller, job))) requireScope(caller, 'admin', what);
  }

  /** Guards new items of an open job. @throws Fault SCOPE_MISSING unless the caller may add them. */
  async requireFeeder(caller: Identity, job: JobId): Promise<void> {
    await this.requireOwner(caller, job, "adding items to another user's job");
    const token = (await this.#read(job))?.feederToken;
    if (token !== undefined && token !== caller.tokenId)
      throw new Fault('SCOPE_MISSING', `job ${job} accepts items only from the token that has submitted it`, {
        hint: 'use that token, or submit a new job',
      });
  }

  async #canSee(caller: Identity, job: JobId): Promise<boolean> {
    return getVisibleOwner(caller) === undefined || this.#isOwner(caller, job);
  }

  async #isOwner(caller: Identity, job: JobId): Promise<boolean> {
    return (await this.#read(job))?.user === caller.user;
  }

  async #read(job: JobId): Promise<Owner | undefined> {
    if (!this.#owners.has(job)) {
      const found = (await this.store.ask(getJob, { job })).body.job;
      if (found !== undefined)
        this.#owners.set(job, { user: getOwner(found.spec), feederToken: found.spec.feederToken });
    }
    return this.#owners.get(job);
  }
}
