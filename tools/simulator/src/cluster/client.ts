import { Fault, type JobState, fitsAnySlot, isSandboxed, getResultKind, isJobEnded, stopGraceMs } from '@das/contracts';
import { type ReadPosition, takeContiguousRows } from '@das/store-core';
import type { NodeId } from '@das/kernel';
import { toFirstAssignment } from '@das/scheduler';
import type { Environment } from './environment.js';
import { createBlocks, decodeText } from '../script.js';
import type { StoreReply, StoreRequest, OperationName, Outcome, Reply } from './operations.js';
import { type JobPlan, codeText, isOnce, submitterNode } from '../workload.js';

/** If a node does not reply within this time, the client sends its request to another node (ms). */
const timeoutMs = 3_000;
const retryPauseMs = 250;
const followMs = 700;
const pauseMs = 2_000;

/** A user who submits one job to a node and then reads its results. If a node does not reply, the client uses another node. */
export class Client {
  /** Final state of the job as reported to the user. */
  state: JobState | undefined;
  text = '';
  #generation = 1;
  #position: Omit<ReadPosition, 'bytes'> = { last: undefined, reach: 0 };
  #contact: number;
  cancelling = false;
  /** For an open job: the number of items that the store has confirmed. */
  added = 0;

  constructor(
    private readonly cluster: Environment,
    readonly plan: JobPlan,
    private readonly onReported: () => void,
  ) {
    this.#contact = cluster.names.indexOf(plan.spec.contact);
  }

  get #mayNeedRemote(): boolean {
    return !isSandboxed(this.plan.spec) && this.plan.spec.contact !== submitterNode;
  }

  start(): void {
    this.cluster.say(() => `user: submits ${this.plan.spec.job} (${this.plan.items} items)`);
    this.#create();
    if (this.plan.cancelAfterMs !== undefined) this.cluster.runAfter(this.plan.cancelAfterMs, () => this.#cancel());
    if (this.plan.pauseAfterMs !== undefined) this.cluster.runAfter(this.plan.pauseAfterMs, () => this.#change(0));
  }

  /**
   * Submits the job. If a node does not reply, the client submits the job to another node with the same ID, so no second job is created.
   */
  #create(): void {
    const { spec, items } = this.plan;
    const uploads = spec.input.kind === 'blocks' && spec.retry === undefined;
    const isRestricted = !fitsAnySlot(spec.options) || spec.options.placement !== undefined || this.#mayNeedRemote;
    const startOn = isOnce(spec) || isRestricted || this.plan.waitsForLeader === true ? {} : { startOn: spec.contact };
    const request = { spec, codeText, ...startOn, ...(uploads || spec.input.kind === 'split' ? {} : { items }) };
    this.#request('createJob', request, ({ reply }) => {
      this.#startJob(spec.contact, reply);
      if (!uploads) return this.#follow();
      if (this.plan.sealedBy !== undefined) return this.#add(createBlocks(this.plan, false));
      if (reply.job.state === 'submitted') this.#upload(0);
      else this.#follow();
    });
  }

  /**
   * Sends the first assignment to the node if the store has already assigned the part of the job. The store does this for some jobs with a
   * single part, and for single items of open jobs.
   */
  #startJob(node: NodeId, { job, started }: Pick<Reply<'appendBlock'>, 'job' | 'started'>): void {
    if (job === undefined || started === undefined || started.term === 0) return;
    const leaderRef = { term: started.term, leader: node, writeSeq: 0 };
    const request = { leaderRef, spec: job.spec, assignments: [toFirstAssignment(job, started.part)] };
    this.cluster.bus.tell(node, [this.cluster.getNode(node).machine], (machine) =>
      this.cluster.getNode(machine.name).executor?.assign(request),
    );
  }

  #upload(no: number): void {
    const { job } = this.plan.spec;
    const block = createBlocks(this.plan, false)[no];
    if (block === undefined) {
      const request = { job, generation: 1, items: this.plan.items };
      return this.#request('sealJob', request, () => this.#follow());
    }
    const request = { job, generation: 1, block: block.head };
    this.#request('appendBlock', request, () => this.#upload(no + 1), block.raw);
  }

  /** Adds the blocks to an open job with pauses, until the job accepts no more. */
  #add([next, ...rest]: ReturnType<typeof createBlocks>): void {
    const { spec, sealedBy, msPerItem, addEveryMs = 1.5 * msPerItem } = this.plan;
    const open = { job: spec.job, generation: 1, isOpen: true };
    this.cancelling ||= sealedBy === 'nobody';
    if (next === undefined && sealedBy !== 'user') return this.#follow();
    if (next === undefined) return this.#request('sealJob', { ...open, items: this.added }, () => this.#follow());
    const startOn = spec.options.placement === undefined && !this.#mayNeedRemote ? spec.contact : undefined;
    const onReply = ({ reply }: StoreReply<Reply<'appendBlock'>>): void => {
      if (reply.outcome === 'closed') return this.#follow();
      if (reply.outcome !== 'stored' && reply.outcome !== 'same')
        this.cluster.checker.fail('no input is lost or stored twice', `${spec.job}: a block is ${reply.outcome}`);
      this.added = next.head.to;
      this.#startJob(spec.contact, reply);
      this.cluster.runAfter(this.cluster.rng() * 2 * addEveryMs, () => this.#add(rest));
    };
    this.#request(
      'appendBlock',
      { ...open, block: { ...next.head, no: next.head.from }, startOn, keyHash: spec.workspace?.id },
      onReply,
      next.raw,
    );
  }

  /** Sets the concurrency of the job. Then resumes the job until it has ended, because a repeated request for a pause can arrive late. */
  #change(concurrency: number): void {
    if (this.state !== undefined) return;
    const request = { job: this.plan.spec.job, changes: { concurrency, priority: 300 } };
    this.#request('changeJob', request, () => this.cluster.runAfter(pauseMs, () => this.#change(3)));
  }

  #cancel(): void {
    if (this.state !== undefined) return;
    this.cancelling = true;
    const request = { job: this.plan.spec.job, reason: 'cancelled by its owner', graceMs: stopGraceMs };
    this.#request('cancelJob', request, ({ reply }) => {
      if (reply.outcome === 'unknown') this.cluster.runAfter(retryPauseMs, () => this.#cancel());
    });
  }

  /**
   * Reads the committed rows up to the first gap, and repeats this until the job has ended. The client can continue at another node,
   * because every node returns the same bytes.
   */
  #follow(): void {
    const { spec } = this.plan;
    const kind = getResultKind(spec.functions);
    const { last: after, reach } = this.#position;
    const request = {
      job: spec.job,
      kind,
      bucket: 0,
      skipFailed: false,
      contiguousFrom: reach,
      after,
    };
    this.#request('readOutput', request, ({ reply, raw }) => {
      if (this.state !== undefined) return;
      if (reply.generation !== this.#generation) {
        this.#resetResult();
        this.#generation = reply.generation;
        return this.#follow();
      }
      const position = takeContiguousRows(reply.rows, this.#position, kind === 'map');
      this.#position = position;
      this.text += decodeText(raw.subarray(0, position.bytes));
      if (position.bytes > 0) return this.#follow();
      if (isJobEnded(reply.state)) return this.#onEnded(reply.state);
      this.cluster.runAfter(followMs, () => this.#follow());
    });
  }

  #resetResult(): void {
    this.text = '';
    this.#position = { last: undefined, reach: 0 };
  }

  #onEnded(state: JobState): void {
    this.cluster.say(() => `user: ${this.plan.spec.job} ${state}`);
    this.state = state;
    this.onReported();
  }

  /** Sends a request to the store through a node. Uses another node if there is no reply in time. */
  #request<K extends OperationName>(
    op: K,
    request: StoreRequest<K>,
    done: (answer: StoreReply<Reply<K>>) => void,
    raw?: Uint8Array,
  ): void {
    const { cluster } = this;
    const node = cluster.getNode(cluster.names[this.#contact] as NodeId);
    let isSettled = false;
    const retry = (): void => {
      if (isSettled) return;
      isSettled = true;
      this.#contact = Math.floor(cluster.rng() * cluster.controlNames.length);
      if (cluster.mutation.forgetfulClient === true) this.#position = { last: undefined, reach: 0 };
      cluster.runAfter(retryPauseMs, () => this.#request(op, request, done, raw));
    };
    const onOutcome = (outcome: Outcome<K>): void => {
      if (isSettled) return;
      if (outcome === undefined) return retry();
      if (outcome instanceof Fault) {
        // The job does not exist yet, because the request that creates it was lost.
        if (outcome.code === 'JOB_NOT_FOUND') return retry();
        throw outcome;
      }
      isSettled = true;
      done(outcome);
    };
    cluster.runAfter(timeoutMs, retry);
    node.machine.receive(() => {
      const api = node.splitter?.process;
      if (api !== undefined) cluster.store.ask(api, op, request, { raw }, onOutcome);
    });
  }
}
