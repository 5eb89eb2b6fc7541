import { isUtf8 } from 'node:buffer';
import { Inject, Injectable } from '@nestjs/common';
import {
  type ReplyOf,
  type RequestOf,
  type appendBlock,
  assignParts,
  countFreeSlots,
  type createJob,
  fitsAnySlot,
  getHostSlots,
  hasSharedLimit,
  isRemoteFor,
  limits,
  optionsWith,
} from '@das/contracts';
import { type NodeId, getErrorMessage, shareBatches } from '@das/kernel';
import { type ServiceBus, waitForSiblings } from '@das/messaging';
import { BUS, LOGGER, type Logger, NODE_ID } from '@das/platform';
import { toFirstAssignment } from '@das/scheduler';

type Create = RequestOf<typeof createJob>;
type Created = ReplyOf<typeof createJob>;
type Slots = RequestOf<typeof countFreeSlots>;

/** Timeout for the request for the free slots of this node (ms). If there is no reply, the node counts as busy. */
const slotsTimeoutMs = 250;

/**
 * A shortcut past the scheduler. If a job has only one part and this node has a free slot, the transaction that stores the job also assigns
 * the part to this node. This saves a transaction and two messages. The leader learns of the attempt when the store announces the job, and
 * watches it like any other. A single item that is added to an open job starts in the same way.
 */
@Injectable()
export class LocalStarterService {
  /** Number of jobs that are being created and that this node may run itself. Each of these jobs needs its own free slot or place. */
  #startingHere = 0;
  /** Equal questions of one moment share a request. */
  readonly #countFreeSlots = shareBatches<Slots, number>(
    async (all) => {
      const counts = new Map<string, Promise<number>>();
      return all.map((slots) => counts.getOrInsertComputed(JSON.stringify(slots), () => this.#askExecutor(slots)));
    },
    { pause: waitForSiblings },
  );

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
  ) {}

  /**
   * Calls `store` with the name of this node if the node has a free slot. If the store then assigns a part, sends the assignment.
   * `slots` says which slots count, and `items` contains the items of the part.
   */
  async startHere<Reply extends Pick<ReplyOf<typeof appendBlock>, 'job' | 'started'>>(
    slots: Slots,
    items: Uint8Array | undefined,
    store: (startOn?: NodeId) => Promise<Reply>,
  ): Promise<Reply> {
    const rank = (this.#startingHere += 1);
    try {
      const reply = await store(rank <= (await this.#countFreeSlots(slots)) ? this.node : undefined);
      const { job, started } = reply;
      if (job !== undefined && started !== undefined && started.term > 0) void this.#assign(job, started, items);
      return reply;
    } finally {
      this.#startingHere -= 1;
    }
  }

  async #askExecutor(slots: Slots): Promise<number> {
    const asked = this.bus.request(countFreeSlots, slots, { node: this.node, timeoutMs: slotsTimeoutMs, once: true });
    return (await asked.catch(() => undefined))?.body.free ?? 0;
  }

  /**
   * Sends the assignment. If the message is lost, the next heartbeats of the node do not list the attempt, and the leader sends the
   * assignment again.
   */
  async #assign(
    job: Created['job'],
    { term, part }: NonNullable<Created['started']>,
    items?: Uint8Array,
  ): Promise<void> {
    const leaderRef = { term, leader: this.node, writeSeq: 0 };
    const request = { leaderRef, spec: job.spec, assignments: [toFirstAssignment(job, part, toShortText(items))] };
    try {
      await this.bus.request(assignParts, request, { node: this.node, isBatched: true });
    } catch (error) {
      this.log.warn(
        { job: job.spec.job, error: getErrorMessage(error) },
        'the leader starts this job, because its node did not reply',
      );
    }
  }
}

/**
 * Returns whether the job has only one part, which any free slot may run. A command that runs once is always assigned by the leader, because the
 * leader decides how the job ends if the node is lost.
 */
export function canStartHere({ spec, items }: Create): boolean {
  const { input, options, retry, command, contact } = spec;
  if (retry !== undefined || command?.once === true) return false;
  if (optionsWith.needsLeader.some((name) => options[name] !== undefined)) return false;
  if (hasSharedLimit(options) || !fitsAnySlot(options) || getHostSlots(options, contact) === 0) return false;
  // Another machine probably needs remote execution. It could return the part before the leader knows the job, which costs seconds.
  if (isRemoteFor(spec, contact)) return false;
  return input.kind === 'none' || (items === 1 && input.kind !== 'split');
}

const toShortText = (lines: Uint8Array | undefined): string | undefined =>
  lines !== undefined && lines.length > 0 && lines.length <= limits.inlineCharsMax && isUtf8(lines)
    ? Buffer.from(lines).toString()
    : undefined;
