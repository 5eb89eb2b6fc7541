import type { BodyOf, ReplyOf, RequestOf, assignParts, coordinator, jobEnded, stopAttempts } from '@das/contracts';
import type { ElectionEvent } from '@das/election';
import type { SchedulerEvent, SchedulerState } from '@das/scheduler';
import type { Machine, Process } from './machine.js';

interface ElectionInbox {
  handle(event: ElectionEvent): void;
}
interface SplitterInbox {
  readonly process: Process;
  readonly scheduler: SchedulerState | undefined;
  handle(event: SchedulerEvent): void;
  handleCoordinator(message: BodyOf<typeof coordinator>): void;
}
interface ExecutorInbox {
  assign(request: RequestOf<typeof assignParts>): ReplyOf<typeof assignParts>;
  drop(request: RequestOf<typeof stopAttempts>): void;
  handleJobEnded(ended: BodyOf<typeof jobEnded>): void;
  handleTerm(term: number): void;
}

/** The services of a node, as the senders of messages see them. A service is undefined while it does not run. */
export interface NodeServices {
  readonly machine: Machine;
  readonly disk: { highestTerm: number; readonly startMarkers: Set<string> };
  readonly election: ElectionInbox | undefined;
  readonly splitter: SplitterInbox | undefined;
  readonly executor: ExecutorInbox | undefined;
}
