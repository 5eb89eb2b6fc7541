import { type JobCounts, type JobRecord, namesNodes } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { AssignerState } from '../assigner/state.js';
import { TrackedJob } from '../assigner/tracker/tracked-job.js';
import type { LiveAttempt, TrackedNode } from '../assigner/tracker/tracked-node.js';
import { PinnedParts, PortableParts } from './pins.js';
import { WorkspaceFits } from './workspace-fits.js';

/** A job that runs in the environment of its submitter. A node with the real files is local, and a node that fetches them is remote. */
export class WorkspaceJob extends TrackedJob {
  override readonly parts = new PinnedParts();
  /** Steps, retried items and pinned parts run remotely only if no node is local. */
  override readonly pending: PortableParts = new PortableParts(
    (part) =>
      this.record.spec.workspace?.mayRunRemotely === true &&
      part.kind === 'map' &&
      part.tries === 0 &&
      this.parts.getPlace(part).pin === undefined,
  );
  override readonly fits: WorkspaceFits;

  constructor(record: JobRecord, counts: JobCounts, before?: TrackedJob) {
    super(record, counts, before);
    this.fits = before instanceof WorkspaceJob ? before.fits : new WorkspaceFits();
  }
}

/** Returns the nodes on the machine of the submitter. */
export const listOwnNodes = ({ record }: WorkspaceJob): readonly NodeId[] => record.spec.workspace?.ownNodes ?? [];

export const mayUseRemoteNodes = ({ record: { spec } }: WorkspaceJob): boolean =>
  spec.workspace?.mayRunRemotely === true && (spec.command?.once !== true || namesNodes(spec.options.placement));

export const listRemoteNodes = ({ nodes }: AssignerState, { fits }: WorkspaceJob): TrackedNode[] =>
  [...fits.limited.keys()].flatMap((name) => (fits.isRemote(name) ? (nodes.get(name) ?? []) : []));

export const listAttemptsOn = ({ live }: TrackedNode, { record }: WorkspaceJob): LiveAttempt[] =>
  [...live.values()].filter(({ ref }) => ref.job === record.spec.job);

export function listLocalNodes({ nodes }: AssignerState, job: WorkspaceJob): TrackedNode[] {
  const names = new Set<NodeId>([...listOwnNodes(job), ...job.fits.localNodes]);
  return [...names].flatMap((name) => nodes.get(name) ?? []).filter(({ draining, drained }) => !draining && !drained);
}
