import { type AttemptRef, type EndedAttempt, type NodeFit, type Note, limits } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import type { RangeRead } from './job-reads.js';
import type { LiveAttempt } from './tracked-node.js';

/** A message for the clients that follow a job. */
export interface JobNote extends Note {
  readonly job: JobId;
  /** The node whose refusal the note states. */
  readonly refusedBy?: NodeId;
}

/** A request to stop attempts on a node. */
export interface StopRequest {
  readonly node: NodeId;
  readonly attempts: readonly AttemptRef[];
  /** If set, the running items may end within this time (ms), and the node commits the finished ones. */
  readonly graceMs?: number | undefined;
  /** If true, the node can decline, and the attempts stay live until it reports their end. */
  readonly isTakeBack?: boolean;
}

/**
 * Maximum size of the ended attempts of one plan as JSON (bytes). It is a quarter of the largest message, because the new parts and
 * attempts of the plan can need up to half of the message.
 */
const endedBytesMax = 512 * 1024;
/** Maximum size of an ended attempt without its reason (bytes). */
const endedBytes = 256;
/** Maximum size of one character in JSON (bytes). Control characters are written like `\u0000`. */
const charBytesMax = 6;
/** Maximum size of the states of nodes in one plan as JSON (characters). */
const fitsCharsMax = 64 * 1024;
/** Maximum number of attempts in one stop request. Their IDs need at most half of a message. */
const stopsMax = 5_000;

/** What the next plan must save, read or send. A request has a maximum size, so the rest follows in another plan, right after the save. */
export class PlanOutbox {
  readonly ending: EndedAttempt[] = [];
  readonly unsavedFits: Array<NodeFit & { readonly job: JobId }> = [];
  readonly loads = new Set<JobId>();
  readonly rangeReads: RangeRead[] = [];
  /** Attempts that heartbeats did not list. */
  readonly resend: LiveAttempt[] = [];
  readonly stops: StopRequest[] = [];
  notes: JobNote[] = [];
  /** The last plan reached its limits, so the next one follows immediately. */
  isPlanFull = false;

  get needsPlan(): boolean {
    const { loads, ending, resend, stops, notes } = this;
    return this.isPlanFull || loads.size + ending.length + resend.length + stops.length + notes.length > 0;
  }

  notify(job: JobId, message: string, details?: Omit<JobNote, 'job' | 'message'>): void {
    this.notes.push({ ...details, job, message: message.slice(0, limits.messageChars) });
  }

  /** Takes the oldest ended attempts, as many as fit into one plan. */
  takeEnded(countMax: number): EndedAttempt[] {
    let bytes = 0;
    const end = this.ending.findIndex(({ reason, pin }, i) => {
      bytes += endedBytes + charBytesMax * (reason.length + (pin?.suspicion ? JSON.stringify(pin).length : 0));
      return i >= countMax || bytes > endedBytesMax;
    });
    return this.ending.splice(0, end < 0 ? this.ending.length : end);
  }

  /** Takes the oldest unsaved states of nodes, as many as fit into one plan. */
  takeFits(): PlanOutbox['unsavedFits'] {
    let chars = 0;
    const end = this.unsavedFits.findIndex((fit) => (chars += JSON.stringify(fit).length) > fitsCharsMax);
    return this.unsavedFits.splice(0, end < 0 ? this.unsavedFits.length : Math.max(1, end));
  }

  /** Takes all attempts that nodes must stop, divided into requests of a limited size. */
  takeStops(): StopRequest[] {
    return this.stops.splice(0).flatMap(({ attempts, ...request }) =>
      Array.from({ length: Math.ceil(attempts.length / stopsMax) }, (_, i) => ({
        ...request,
        attempts: attempts.slice(i * stopsMax, (i + 1) * stopsMax),
      })),
    );
  }
}
