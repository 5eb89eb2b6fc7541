import {
  type NodeStatistics,
  type Cause,
  type JobRecord,
  type MachineShare,
  nodeStatisticsLimits,
  backlogMsMin,
  causeSchema,
  divideShares,
  fitsAnySlot,
  onlyHostsHint,
  summarizeShares,
  isSandboxed,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { JobNode } from './job-nodes.js';

/** Returns what each machine has done for a job, and why it has not done more. A host appears even if it has never connected. */
export function createNodeStatistics(job: JobRecord, stored: readonly JobNode[]): NodeStatistics {
  const shares = stored.map(toShare);
  const { own, others } = divideShares(job.spec, shares);
  const rows = new Map(stored.map((row) => [row.node, row]));
  const getRow = (node: NodeId): JobNode => rows.get(node) ?? { node };
  return {
    ...summarizeShares(job.spec, shares, nodeStatisticsLimits.machinesMax),
    causes: groupCauses([
      ...own.map(({ name }) => [name, listReturns(getRow(name))] as const),
      ...others.map(({ name }) => [name, listCauses(job, getRow(name))] as const),
    ]),
  };
}

const toShare = ({ node: name, work }: JobNode): MachineShare => ({
  name,
  items: work?.items ?? 0,
  ...(work?.fetchedBytes !== undefined && { fetchedBytes: work.fetchedBytes }),
});

/** Returns the causes for which a node has returned items. */
const listReturns = ({ saved }: JobNode): Cause[] =>
  (saved?.causes ?? []).filter(({ kind }) => kind !== 'unused' && kind !== 'lost');

/** A delay matters only if the machine has done nothing until the end. Unless it was then lost, its first delay is the cause. */
function listCauses(job: JobRecord, row: JobNode): readonly Cause[] {
  const returns = listReturns(row);
  const { work, saved } = row;
  if (returns.length > 0 || work !== undefined || job.state !== 'succeeded') return returns;
  const idleness = explainIdleness(job, row);
  const delay = saved?.causes?.at(saved.causes.at(-1)?.kind === 'lost' ? -1 : 0);
  return [delay ?? { kind: saved === undefined ? 'unasked' : 'unused', topic: idleness.message, ...idleness }];
}

/** The leader records each other reason for which it leaves a remote node without a part. */
function explainIdleness(
  { spec, createdAt, finishedAt = Infinity }: JobRecord,
  { saved }: JobNode,
): Pick<Cause, 'message' | 'hint'> {
  const hint = onlyHostsHint;
  const rule = `another machine starts only if more than ${backlogMsMin / 1_000} s of work wait for a free slot`;
  if (!isSandboxed(spec) && finishedAt - createdAt < backlogMsMin)
    return { message: `the job was too short: ${rule}`, hint };
  if (saved?.fit.kind === 'needsRemote') return { message: `too little work was left: ${rule}`, hint };
  if (saved !== undefined) return { message: 'all items ended elsewhere first', hint };
  const fitsAll = spec.options.placement === undefined && fitsAnySlot(spec.options);
  return fitsAll
    ? { message: 'all items found a slot elsewhere first', hint }
    : { message: 'none was sent there; compare das nodes with the labels and sizes that the job needs' };
}

/** Names each cause once, with the first text that a machine has given for it. One machine can neither replace the hint of another, nor displace its cause. */
function groupCauses(nodes: readonly (readonly [NodeId, readonly Cause[]])[]): NodeStatistics['causes'] {
  const groups = new Map<string, NodeStatistics['causes'][number]>();
  for (const [node, causes] of nodes)
    for (const { topic, ...cause } of causes) {
      const key = `${cause.kind} ${topic} ${cause.hint}`;
      if (!groups.has(key)) groups.set(key, { ...cause, machines: [] });
      const { machines } = groups.get(key)!;
      if (machines.length < nodeStatisticsLimits.machinesMax) machines.push(node);
    }
  return causeSchema.shape.kind.options.flatMap((kind) =>
    [...groups.values()].filter((group) => group.kind === kind).slice(0, 2 * nodeStatisticsLimits.causesPerKindMax),
  );
}
