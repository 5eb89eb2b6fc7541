import { join } from 'node:path';
import {
  type Claim,
  Fault,
  type Operation,
  acquireLock,
  appendBlock,
  appendCommandOutput,
  appendEvents,
  commitPart,
  putObjectPage,
  stageOutput,
} from '@das/contracts';
import { type Clock, tryOr } from '@das/kernel';
import { CLOCK, CommonSettings, LOGGER, type Logger, writeAudit } from '@das/platform';
import { readSpareBytes } from '@das/platform/basics';
import type { StoredClaim } from '@das/store-core';
import { Inject, Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { ClaimsRepository } from './claims.repository.js';
import { RolesService } from '../nodes/roles.service.js';

/** Time for which the service remembers a true claim (ms). */
const rememberedMs = 10_000;
/** The same for the claim `ran`, which never becomes false. Its check can read all parts of a job. */
const ranRememberedMs = 3_600_000;
/** Maximum number of remembered claims. */
const rememberedMax = 10_000;
/** The operations with which a worker adds data. */
const writes: ReadonlySet<string> = new Set(
  [acquireLock, appendBlock, appendCommandOutput, appendEvents, commitPart, putObjectPage, stageOutput].map(
    ({ name }) => name,
  ),
);

/** Checks the claims that an operation declares, if its sender is a worker. */
@Injectable()
export class WorkerCheckService {
  readonly #trueUntil = new LRUCache<string, number>({ max: rememberedMax });
  readonly #running = new Map<string, Promise<unknown>>();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly roles: RolesService,
    private readonly claims: ClaimsRepository,
    private readonly settings: CommonSettings,
  ) {}

  /**
   * Calls `perform` if the sender may send the request. Every refusal is a line in the audit log, also that of a commit by `perform`.
   * @throws Fault NOT_YOUR_ATTEMPT, or STORE_UNAVAILABLE if the disk is nearly full; the faults of the store.
   */
  async run<Request, Reply>(
    operation: Operation<Request, unknown>,
    request: Request,
    sender: string,
    perform: () => Promise<Reply>,
  ): Promise<Reply> {
    try {
      if (this.roles.isTrusted(sender)) return await perform();
      await this.#check(operation, request, sender);
      if (writes.has(operation.name)) await this.#checkSpace(sender);
      return await perform();
    } catch (error) {
      if (error instanceof Fault && error.code === 'NOT_YOUR_ATTEMPT')
        writeAudit(
          this.log,
          { address: sender },
          { action: operation.name as `${string}.${string}`, outcome: 'refused', detail: { reason: error.message } },
        );
      throw error;
    }
  }

  /** The worker keeps its results, and tries again. Only a database that `das up` has started has a known folder. */
  async #checkSpace(sender: string): Promise<void> {
    const folder = join(this.settings.DAS_HOME, 'postgres');
    if (tryOr(() => readSpareBytes(folder), Infinity) > 0 || !(await this.roles.isWorker(sender))) return;
    throw new Fault('STORE_UNAVAILABLE', 'the disk of the database is nearly full, so workers cannot store data', {
      hint: `free some space on ${this.settings.DAS_NODE}`,
    });
  }

  /** A node starts many parts at once. Their requests wait for the first check, whose result is then remembered. */
  async #check<Request>(operation: Operation<Request, unknown>, request: Request, sender: string): Promise<void> {
    const claims = operation.access.listClaims(request);
    const needsControl = claims.some((claim) => claim.needsControl === true);
    const stored = new Map(claims.flatMap(listStoredClaims).map((claim) => [formatClaim(claim), claim]));
    if (!needsControl && stored.size === 0) return;
    const check = () => this.#checkClaims(operation.name, sender, needsControl, stored);
    const running = this.#running.get(sender);
    if (running !== undefined) return running.then(check, check);
    const first = check().finally(() => this.#running.delete(sender));
    this.#running.set(sender, first);
    return first;
  }

  /** The role of a known worker is read again only before a refusal, because an outdated `worker` grants nothing. */
  async #checkClaims(
    name: string,
    sender: string,
    needsControl: boolean,
    stored: ReadonlyMap<string, StoredClaim>,
  ): Promise<void> {
    if (!this.roles.wasWorker(sender) && !(await this.roles.isWorker(sender))) return;
    const refuse = async (message: string): Promise<void> => {
      if (await this.roles.isWorker(sender)) throw createRefusal(message);
    };
    if (needsControl) return refuse(`${sender} is a worker, and only control nodes may send this ${name}`);
    for (const [text, claim] of stored)
      if (!(await this.#isTrue(sender, text, claim))) return refuse(`${name}: ${sender} does not have ${text}`);
  }

  async #isTrue(sender: string, text: string, claim: StoredClaim): Promise<boolean> {
    const key = `${sender} ${text}`;
    const now = this.clock.monotonic();
    if (now < (this.#trueUntil.get(key) ?? now)) return true;
    const verdict = await this.claims.checkClaim(sender, claim);
    if (verdict === 'true') this.#trueUntil.set(key, now + ('ran' in claim ? ranRememberedMs : rememberedMs));
    return verdict !== 'false';
  }
}

const listStoredClaims = ({ attempt, runs, item, ran, recent, uses }: Claim): StoredClaim[] => [
  ...(attempt ? [{ attempt }] : []),
  ...(runs ? [{ runs, item }] : []),
  ...(ran ? [{ ran }] : []),
  ...(recent ? [{ recent }] : []),
  ...(uses ? [{ uses }] : []),
];

/** The text identifies the claim. */
function formatClaim(claim: StoredClaim): string {
  if ('runs' in claim) return `a live attempt of job ${claim.runs}`;
  if ('ran' in claim) return `any attempt of job ${claim.ran}`;
  if ('recent' in claim) return `an open job ${claim.recent}`;
  if ('uses' in claim) return `an attempt of a job that uses ${claim.uses}`;
  const { job, generation, part, attempt } = claim.attempt;
  return `attempt ${attempt} of ${part} in generation ${generation} of job ${job}`;
}

const createRefusal = (message: string): Fault =>
  new Fault('NOT_YOUR_ATTEMPT', message, {
    hint: 'this is expected shortly after an attempt has ended; otherwise, remove the node with `das node remove`',
  });
