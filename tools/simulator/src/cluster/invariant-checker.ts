import { isSandboxed } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { isPartOpen } from '@das/store-core';
import type { MemoryData } from '@das/store-core/testing';
import { ExpectedJobs } from './expected-jobs.js';
import type { Act, StoreRequest } from './operations.js';

/** Thrown if an invariant is violated, which means that the code has a defect. A run with the same seed repeats the violation. */
export class InvariantViolation extends Error {
  constructor(
    /** Name of the invariant. All violations of the same invariant have the same name. */
    readonly promise: string,
    text: string,
    /** The log up to the violation. */
    readonly log: readonly string[],
  ) {
    super(text);
    this.name = 'InvariantViolation';
  }
}

/** Checks a run and throws as soon as an invariant is violated. It keeps its own records and does not trust the state of the nodes. */
export class InvariantChecker {
  readonly #holders = new Map<number, NodeId>();
  readonly #expectedJobs = new Map<string, ExpectedJobs>();
  readonly #obeyed = new Map<string, number>();
  #term = 0;
  #checks = 0;
  #mayCommit = false;
  /** The attempt of the current commit is live, and so is another attempt of its part. */
  #hasCompetingAttempt = false;

  constructor(
    private readonly label: string,
    private readonly now: () => number,
    private readonly log: readonly string[],
    private readonly data: () => MemoryData,
    /** Number of transactions after which all parts of a job are checked. */
    private readonly partsCheckEvery: number,
  ) {}

  fail(promise: string, what: string): never {
    const text = `${this.label}, ${Math.round(this.now())} ms: ${promise}: ${what}`;
    throw new InvariantViolation(promise, text, this.log);
  }

  get term(): number {
    return this.#term;
  }
  get books(): ReadonlyMap<string, ExpectedJobs> {
    return this.#expectedJobs;
  }
  forgetJob(job: string): void {
    this.#expectedJobs.delete(job);
  }

  /** Records whether the attempt is live or was lost with its node. The commit changes this, so it must be recorded before. */
  recordAttempt({ attempt: { job: id, generation, part: name, attempt: number } }: StoreRequest<'commitPart'>): void {
    const job = this.data().jobs.get(id);
    const part = job?.generation === generation ? job.parts.get(name) : undefined;
    const attempt = part?.attempts.find((a) => a.attempt === number);
    const hasReturned = attempt?.end === 'nodeLost' && part?.kind !== 'split';
    this.#mayCommit = part !== undefined && isPartOpen(part) && (attempt?.state === 'live' || hasReturned);
    this.#hasCompetingAttempt =
      attempt?.state === 'live' && part?.attempts.some((a) => a !== attempt && a.state === 'live') === true;
  }

  /** Checks the invariants after each transaction of the store. */
  checkTransaction(act: Act): void {
    const { op } = act;
    if (op === 'claimTerm') return this.#onTermClaimed();
    if (this.data().term !== this.#term) this.fail('terms are granted by claims', `${op} changed the term`);
    if (op === 'savePlan' || op === 'advanceJob') this.#checkLeaderWrite(act as Act<'savePlan' | 'advanceJob'>);
    if (op === 'commitPart' && (act as Act<'commitPart'>).reply?.outcome === 'committed' && !this.#mayCommit)
      this.fail('only a live or returned attempt commits', JSON.stringify((act as Act<'commitPart'>).request.attempt));
    if (op === 'commitPart' && this.#hasCompetingAttempt) this.#checkRace(act as Act<'commitPart'>);
    if (op === 'savePlan') this.#checkSpeculativeAttempts(act as Act<'savePlan'>);
    for (const job of getChangedJobs(act)) this.#check(job, act);
  }

  /** Checks that the store granted the term to the node that announces itself as the leader. */
  checkLeader(node: NodeId, term: number): void {
    const holder = this.#holders.get(term);
    if (holder !== node)
      this.fail(
        'one leader per term',
        `${node} leads in term ${term}, which the store granted to ${holder ?? 'no node'}`,
      );
  }

  /** Checks that the executor of this node never accepts a request with a lower term than an earlier request, even after a restart. */
  checkTerm(node: NodeId, term: number): void {
    const highest = this.#obeyed.get(node) ?? 0;
    if (term < highest)
      this.fail('no request of a lower term takes effect', `${node} accepted term ${term} after term ${highest}`);
    if (!this.#holders.has(term)) this.fail('terms are granted by claims', `${node} accepted term ${term}`);
    this.#obeyed.set(node, term);
  }

  #checkRace({ request: { attempt, fatal, failures }, reply }: Act<'commitPart'>): void {
    if (reply?.outcome === 'committed' && (fatal !== undefined || failures.length > 0))
      this.fail('no item fails while another attempt of it runs', JSON.stringify(attempt));
  }

  /** Checks that a part has two live attempts only if its job permits that, and never more than two. */
  #checkSpeculativeAttempts({ request }: Act<'savePlan'>): void {
    for (const { job: id, part: name } of request.attempts) {
      const job = this.data().jobs.get(id);
      const part = job?.parts.get(name);
      if (job === undefined || part === undefined || !isPartOpen(part)) continue;
      const { speculativeAttempts, network, gpus } = job.spec.options;
      const isConfined = isSandboxed(job.spec) && network !== true && gpus === undefined;
      const isPermitted = part.kind === 'map' && (speculativeAttempts ?? isConfined);
      const live = part.attempts.filter(({ state }) => state === 'live').length;
      if (live > (isPermitted ? 2 : 1))
        this.fail(
          'only a job without outside effects gets a speculative attempt',
          `${id} ${name} has ${live} attempts`,
        );
    }
  }

  #onTermClaimed(): void {
    const { term, leader } = this.data();
    if (term === this.#term) return;
    if (term !== this.#term + 1 || leader === undefined)
      this.fail('terms never fall', `the store granted ${term} after ${this.#term}`);
    this.#holders.set(term, leader);
    this.#term = term;
  }

  #checkLeaderWrite({ op, request, reply }: Act<'savePlan' | 'advanceJob'>): void {
    const { term, leader } = request.leaderRef;
    if (reply?.outcome !== 'saved' && reply?.outcome !== 'advanced') return;
    if (term !== this.#term)
      this.fail('no request of a lower term takes effect', `${op} of term ${term} took effect in term ${this.#term}`);
    if (this.#holders.get(term) !== leader)
      this.fail(
        'one leader per term',
        `${leader} writes in term ${term}, which the store granted to ${this.#holders.get(term) ?? 'no node'}`,
      );
  }

  #check(id: string, act: Act): void {
    const job = this.data().jobs.get(id as never);
    if (job === undefined) return;
    let expectedJob = this.#expectedJobs.get(id);
    if (expectedJob === undefined)
      this.#expectedJobs.set(id, (expectedJob = new ExpectedJobs(id, (promise, text) => this.fail(promise, text))));
    this.#checks += 1;
    expectedJob.checkAct(job, act, this.#checks % this.partsCheckEvery === 0);
  }
}

/** Returns the jobs that this operation can change. */
function getChangedJobs({ op, request }: Act): Iterable<string> {
  switch (op) {
    case 'savePlan': {
      const { parts, cuts, attempts, ended } = request as Act<'savePlan'>['request'];
      return new Set([...parts, ...cuts, ...attempts, ...ended].map(({ job }) => job));
    }
    case 'createJob':
      return [(request as Act<'createJob'>['request']).spec.job];
    case 'commitPart':
    case 'restartSplit':
      return [(request as Act<'commitPart' | 'restartSplit'>['request']).attempt.job];
    case 'appendBlock':
    case 'sealJob':
    case 'expireJob':
    case 'cancelJob':
    case 'advanceJob':
      return [(request as Act<'sealJob'>['request']).job];
    default:
      return [];
  }
}
