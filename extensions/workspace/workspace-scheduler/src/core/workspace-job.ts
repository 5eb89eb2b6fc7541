import { type JobCounts, type JobRecord, type JobSpec, namesNodes } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type AssignerState, type LiveAttempt, type TrackedNode, TrackedJob } from '@das/scheduler/core';
import { PinnedParts, PortableParts } from './pins.js';
import { WorkspaceFits } from './workspace-fits.js';

/** A job that runs in the environment of its submitter. A node with the real files is local, and a node that fetches them is remote. */
export class WorkspaceJob extends TrackedJob {
  override readonly parts = new PinnedParts();
  /** Steps, retried items and pinned parts run remotely only if no node is local. */
  override readonly pending: PortableParts = new PortableParts(
    (part) =>
      this.workspace.mayRunRemotely === true &&
      part.kind === 'map' &&
      part.tries === 0 &&
      this.parts.getPlace(part).pin === undefined,
  );
  override readonly fits: WorkspaceFits;

  constructor(record: JobRecord, counts: JobCounts, before?: TrackedJob) {
    super(record, counts, before);
    this.fits = before instanceof WorkspaceJob ? before.fits : new WorkspaceFits();
  }

  /** The field of the spec that belongs to this extension. */
  get workspace(): NonNullable<JobSpec['workspace']> {
    return this.record.spec.workspace!;
  }
}

/** Returns the nodes on the machine of the submitter. */
export const listOwnNodes = ({ workspace }: WorkspaceJob): readonly NodeId[] => workspace.ownNodes ?? [];

export const mayUseRemoteNodes = ({ record: { spec }, workspace }: WorkspaceJob): boolean =>
  workspace.mayRunRemotely === true && (spec.command?.once !== true || namesNodes(spec.options.placement));

export const listRemoteNodes = ({ nodes }: AssignerState, { fits }: WorkspaceJob): TrackedNode[] =>
  [...fits.limited.keys()].flatMap((name) => (fits.isRemote(name) ? (nodes.get(name) ?? []) : []));

export const listAttemptsOn = ({ live }: TrackedNode, { record }: WorkspaceJob): LiveAttempt[] =>
  [...live.values()].filter(({ ref }) => ref.job === record.spec.job);

export function listLocalNodes({ nodes }: AssignerState, job: WorkspaceJob): TrackedNode[] {
  const names = new Set<NodeId>([...listOwnNodes(job), ...job.fits.localNodes]);
  return [...names].flatMap((name) => nodes.get(name) ?? []).filter(({ draining, drained }) => !draining && !drained);
}
