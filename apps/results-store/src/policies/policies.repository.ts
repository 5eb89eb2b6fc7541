import {
  Fault,
  type PolicyTexts,
  type ReplyOf,
  type RequestOf,
  checkPolicyChanges,
  getPolicyText,
  parsePolicy,
  policyNames,
  type setPolicy,
} from '@das/contracts';
import { requireAdmin } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import type { EntityManager } from 'typeorm';
import { readToken } from '../access/tokens.repository.js';
import { Database } from '../database/database.service.js';
import { sql } from '../database/sql.js';
import { countExpiredJobs } from './expired-jobs.js';
import { PolicyEntity } from './policy.entity.js';

/** The policies of the cluster. No policy is cached, so that no instance deletes data by an outdated value. */
@Injectable()
export class PoliciesRepository {
  #identity: readonly { id: string }[] | undefined;

  constructor(private readonly db: Database) {}

  /** @throws Fault STORE_UNAVAILABLE. */
  read(): Promise<PolicyTexts> {
    return this.db.withEntityManager(readTexts);
  }

  /** Returns the identity of the database, if it has one. It changes only while all nodes are stopped. @throws Fault STORE_UNAVAILABLE. */
  async readIdentity(): Promise<string | undefined> {
    this.#identity ??= await this.db.query<{ id: string }>(sql`select id from database_identity`);
    return this.#identity[0]?.id;
  }

  /**
   * Gives each policy without a row its initial text, or its default. So neither a later node nor the default of a later version changes
   * it. Returns the names in `initial` that have another stored text.
   */
  async initialize(initial: PolicyTexts): Promise<string[]> {
    let stored = await this.read();
    // Most starts do not write, so they do not wait for a standby.
    if (policyNames.some((name) => !(name in stored))) {
      const rows = policyNames.map((name) => ({ name, value: getPolicyText(initial, name) }));
      await this.db.withEntityManager((entities) =>
        entities.createQueryBuilder().insert().into(PolicyEntity).values(rows).orIgnore().execute(),
      );
      stored = await this.read();
    }
    return Object.keys(initial).filter((name) => initial[name] !== stored[name]);
  }

  /** @throws Fault UNAUTHORIZED; REQUEST_INVALID; DELETION_UNCONFIRMED with the number of jobs. Nothing is changed then. */
  set({ tokenHash, name, value, mayDelete }: RequestOf<typeof setPolicy>): Promise<ReplyOf<typeof setPolicy>> {
    return this.db.runEntityTransaction(async (entities, query) => {
      requireAdmin((await readToken(query, tokenHash)).token);
      // Two changes can be valid alone, and contradict each other.
      await query(sql`lock table policies in exclusive mode`);
      const stored = await readTexts(entities);
      const change = { [name]: value };
      checkPolicyChanges(stored, change);
      const isNewRetention = name === 'job-retention' && value !== stored[name];
      const expiredJobs = isNewRetention ? await countExpiredJobs(query, parsePolicy(change, name)) : 0;
      if (expiredJobs > 0 && !mayDelete) throw createUnconfirmedFault(`${name} ${value}`, expiredJobs);
      await entities.upsert(PolicyEntity, { name, value }, ['name']);
      return { expiredJobs };
    });
  }
}

async function readTexts(entities: EntityManager): Promise<PolicyTexts> {
  const rows = await entities.find(PolicyEntity);
  return Object.fromEntries(rows.map(({ name, value }) => [name, value]));
}

const createUnconfirmedFault = (change: string, jobs: number): Fault =>
  new Fault(
    'DELETION_UNCONFIRMED',
    `${change} would delete ${jobs} ended ${jobs === 1 ? 'job' : 'jobs'} with all results`,
    { hint: 'nothing was changed; to confirm, repeat the request with mayDelete' },
  );
