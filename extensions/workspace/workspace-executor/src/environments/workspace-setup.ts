import type { Assignment, JobSpec } from '@das/contracts';
import type { PartItems, WorkerSetup } from '@das/environments';
import type { RecordedPart } from '@das/executor-core';
import type { RemotePart } from '../remote/remote-part.js';

/** The setup of a worker, with all else that differs between local and remote execution. */
export interface WorkspaceSetup extends WorkerSetup {
  /** The names of the limits that are lower on this node than for the submitter. */
  readonly lowerLimits?: readonly string[];
  /** The steps that only a remote part has. */
  readonly remotePart?: RemotePart;
  /** Fences the earlier attempts of the part. Returns their results if a remote attempt has already made the changes of its items. */
  readonly recover?: (() => Promise<RecordedPart | undefined>) | undefined;
}

export type FirstPage = PartItems['firstPage'];

/** One way to run workspace jobs. */
export interface Environments {
  /** @throws NodeIncompatibleError if this node cannot run the job. Nothing was started then. `signal` stops the attempt. */
  open(spec: JobSpec, assignment: Assignment, signal: AbortSignal, firstPage?: FirstPage): Promise<WorkspaceSetup>;
}
