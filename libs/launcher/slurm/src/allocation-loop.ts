import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { type ClusterClient, ProblemError } from '@das/api-client';
import { type JobRows, api, isAvailable, rowLimits, temporaryLabel } from '@das/contracts';
import { formatShellWords, getErrorMessage } from '@das/kernel';
import {
  type Allocation,
  type Ledger,
  applyCluster,
  applyQueue,
  emptyLedger,
  explainDelay,
  isUnjoined,
  planAllocations,
  recordFailure,
} from './core/allocations.js';
import { findLogReason, formatBatchScript, toSlurmLabel } from './core/slurm.js';
import {
  type Allocator,
  type SavedLedger,
  getAllocationLog,
  listSbatchArguments,
  readAllocators,
  readLedgers,
  saveDelay,
  saveLedger,
  toJobName,
} from './allocator-files.js';
import type { AllocatorHost } from './allocator-host.js';
import { readQueue, runSlurm } from './slurm-programs.js';

/** Pause between two calls of `squeue`, which loads a controller that many people share. It is shorter for some time after a change (ms). */
const queueMs = { usual: 30_000, afterChange: 4_000 };
/** An allocation can stay queued for weeks. Its end revokes the invitation (ms). */
const invitationMs = 60 * 86_400_000;

/** Performs the decisions of `core/allocations.ts` for all allocators of a home. */
export class AllocationLoop {
  readonly #runs = new Map<string, AllocatorRun>();
  #problem: string | undefined;
  /** It is empty at first, so that the first check replaces the text of an earlier supervisor. */
  #delay: string | undefined = '';

  constructor(private readonly host: AllocatorHost) {}

  /** Never rejects. If `isLast` is true, only cancels the queued allocations, because their nodes could not join. */
  async check(isLast: boolean): Promise<void> {
    const problem = await this.#check(isLast).then(() => undefined, getErrorMessage);
    if (problem !== undefined && problem !== this.#problem) this.host.warn(`das alloc: ${problem}`);
    this.#problem = problem;
  }

  async #check(isLast: boolean): Promise<void> {
    const { home } = this.host;
    const client = await this.host.connect();
    const [allocators, ledgers] = await Promise.all([readAllocators(home), readLedgers(home)]);
    const all = [...ledgers, ...allocators.map(({ id, env }) => ({ ...emptyLedger, id, env }))];
    for (const ledger of all)
      if (!this.#runs.has(ledger.id)) this.#runs.set(ledger.id, new AllocatorRun(this.host, client, ledger));
    const checks = [...this.#runs].map(async ([id, run]) => {
      const allocator = allocators.find((one) => one.id === id);
      const ledger = await run.check(isLast ? undefined : allocator);
      const isOver = allocator === undefined && ledger.allocations.length === 0;
      if (isOver) this.#runs.delete(id);
      if (isOver || run.hasChanged()) await saveLedger(home, id, isOver ? undefined : ledger);
      return allocator ? [{ rules: allocator, ledger }] : [];
    });
    const delay = explainDelay((await Promise.all(checks)).flat(), hostname());
    if (delay !== this.#delay) await saveDelay(home, delay);
    this.#delay = delay;
  }
}

/** Returns the newest open jobs. The leader explains only the wait of the oldest ones, so the list continues until one of them appears. */
async function listOpenJobs(client: ClusterClient, cursor?: string): Promise<JobRows['rows']> {
  const { rows, next } = await client.call(api.listJobRows, {
    state: 'running,waiting',
    limit: rowLimits.rowsMax,
    cursor,
  });
  return next === undefined || rows.some(({ waiting }) => waiting) ? rows : listOpenJobs(client, next);
}

class AllocatorRun {
  #saved = '';
  #nodes = 0;
  #changedAt = -Infinity;
  #queueReadAt = -Infinity;
  #queueProblem: string | undefined;

  constructor(
    private readonly host: AllocatorHost,
    private readonly client: ClusterClient,
    private ledger: SavedLedger,
  ) {}

  get #env() {
    return { ...this.host.env, ...this.ledger.env };
  }

  #update(changes: Partial<Ledger | SavedLedger>): void {
    this.ledger = { ...this.ledger, ...changes };
  }

  /** Returns whether the ledger has changed since the last call. */
  hasChanged(): boolean {
    const before = this.#saved;
    this.#saved = JSON.stringify({ ...this.ledger, wantedAt: 0 });
    return this.#saved !== before;
  }

  /** An outage of Slurm or of the cluster is no failure of the allocator, and only delays it. */
  async check(allocator: Allocator | undefined): Promise<SavedLedger> {
    this.#update({ problem: await this.#check(allocator).then(() => undefined, getErrorMessage) });
    return this.ledger;
  }

  async #check(allocator: Allocator | undefined): Promise<void> {
    const { clock } = this.host;
    if (allocator) await this.#readCluster(allocator);
    const pauseMs = clock.monotonic() - this.#changedAt < queueMs.usual ? queueMs.afterChange : queueMs.usual;
    const isNeeded = this.ledger.allocations.length > 0 || this.#queueReadAt < 0 || this.#queueProblem !== undefined;
    if (isNeeded && clock.monotonic() - this.#queueReadAt >= pauseMs) {
      this.#queueReadAt = clock.monotonic();
      this.#queueProblem = await this.#readQueue().then(() => undefined, getErrorMessage);
    }
    if (allocator && this.#queueProblem !== undefined) throw new Error(this.#queueProblem);
    const { mustRequest, cancel } = planAllocations(this.ledger, allocator, clock.now());
    if (mustRequest || cancel.length > 0) this.#changedAt = clock.monotonic();
    if (cancel.length > 0) await this.#cancel(cancel);
    if (allocator && mustRequest) await this.#request(allocator);
  }

  async #readCluster({ resumedAt }: Allocator): Promise<void> {
    const { client, ledger } = this;
    const jobsByLabel = new Map(ledger.allocations.map(({ job }) => [toSlurmLabel(job), job]));
    const jobs = await listOpenJobs(client);
    const listed = jobsByLabel.size === 0 ? [] : (await client.call(api.listNodes, { label: temporaryLabel })).nodes;
    // Only the heartbeat of a working executor contains the ID.
    const nodes = listed.flatMap((node) => {
      const job = isAvailable(node) && node.id && jobsByLabel.get(node.labels?.[temporaryLabel] ?? '');
      return job ? [{ job, isIdle: node.running + node.queued + (node.committing ?? 0) === 0 && !node.drained }] : [];
    });
    if (nodes.length < this.#nodes) this.#changedAt = this.host.clock.monotonic();
    this.#nodes = nodes.length;
    this.#update(applyCluster(ledger, { jobs, nodes }, this.host.clock.now(), resumedAt));
  }

  async #readQueue(): Promise<void> {
    const queue = await readQueue(['--me', `--name=${toJobName(this.ledger.id)}`], this.#env);
    const { ledger, ended } = applyQueue(this.ledger, queue);
    // If a revocation fails, the next call repeats it.
    for (const { invitation } of ended) await this.#revoke(invitation);
    this.#update(ledger);
    for (const { job } of ended.filter(isUnjoined)) {
      const file = getAllocationLog(this.host.home, job);
      const reason = findLogReason(await readFile(file, 'utf8').catch(() => ''));
      const cause = reason ?? `it was cancelled, or could not write ${file}`;
      this.#fail(`job ${job} of Slurm ended before a node had joined: ${cause}`);
    }
  }

  /** Slurm skips a job that has just started. The next reading of the queue then corrects its state. */
  async #cancel(jobs: readonly string[]): Promise<void> {
    await runSlurm('scancel', ['--quiet', '--state=PENDING', ...jobs], this.#env);
    const mark = (one: Allocation): Allocation => (jobs.includes(one.job) ? { ...one, state: 'cancelled' } : one);
    this.#update({ allocations: this.ledger.allocations.map(mark) });
    await this.#readQueue();
  }

  async #request(allocator: Allocator): Promise<void> {
    const { program, formatJoinCommand } = this.host;
    const { nodes, setup, joinArguments } = allocator;
    const { id, invitation } = await this.client.call(api.inviteNode, { uses: nodes, expiresMs: invitationMs });
    const join = `${formatJoinCommand(this.client.current)} ${formatShellWords(joinArguments)}`;
    const script = formatBatchScript({ nodes, setup, program, join, invitation });
    try {
      const reply = await runSlurm('sbatch', listSbatchArguments(this.host.home, allocator), this.#env, script);
      const job = /^\d+(?=;|$)/m.exec(reply)?.[0];
      if (job === undefined) throw new Error(`sbatch printed no job ID: ${reply.trim().slice(0, 200)}`);
      this.#update({ allocations: [...this.ledger.allocations, { job, state: 'queued', detail: '', invitation: id }] });
    } catch (thrown) {
      await this.#handleRefusal(getErrorMessage(thrown), id);
    }
  }

  /** A request is only delayed if Slurm is away, or has accepted others: sites limit the number of jobs of a user. */
  async #handleRefusal(reason: string, invitation: string): Promise<void> {
    this.#queueProblem = reason;
    this.#queueReadAt = this.host.clock.monotonic();
    this.#changedAt = -Infinity;
    const before = new Set(this.ledger.allocations.map(({ job }) => job));
    await this.#readQueue().finally(() => this.#settleInvitation(invitation, before));
    if (this.ledger.allocations.length > 0) return;
    this.#queueProblem = undefined;
    this.#fail(reason);
  }

  /** `sbatch` can time out after Slurm has accepted the job. This job keeps the invitation. Without one, it is revoked. */
  async #settleInvitation(invitation: string, jobsBefore: ReadonlySet<string>): Promise<void> {
    const { allocations } = this.ledger;
    const accepted = allocations.find(({ job }) => !jobsBefore.has(job));
    if (accepted === undefined) return this.#revoke(invitation);
    this.#update({ allocations: allocations.map((one) => (one === accepted ? { ...one, invitation } : one)) });
  }

  async #revoke(tokenId: string | undefined): Promise<void> {
    if (tokenId === undefined) return;
    await this.client.call(api.revokeToken, { tokenId }).catch((thrown: unknown) => {
      // A restored database lacks the newer invitations.
      if (!(thrown instanceof ProblemError && thrown.problem.status === 404)) throw thrown;
    });
  }

  #fail(reason: string): void {
    this.host.warn(`allocator ${this.ledger.id}: ${reason}`);
    this.#update(recordFailure(this.ledger, reason, this.host.clock.now()));
  }
}
