/* The node statistics of a job say what each machine has done, and why it has not done more (ADR 27). All clients show this one record. */
import { type NodeId, removeDuplicates } from '@das/kernel';
import { z } from 'zod';
import { type ExtensionFacts, listSubmitterNodes } from './extension.js';
import { listWantedHosts } from './hosts.js';
import { count, nodeIdSchema } from './ids.js';
import { annotationsSchema } from './annotations.js';

/** The limits of node statistics: the listed machines, the causes of one kind, and the characters of a text. */
export const nodeStatisticsLimits = { machinesMax: 100, causesPerKindMax: 5, textChars: 600 } as const;

/** Remote execution starts if the waiting items would keep the local slots busy for longer than this (ms). So a short job sends no files. */
export const backlogMsMin = 2_000;

const causeKindSchema = z
  .enum(['clash', 'access', 'refused', 'slow', 'lost', 'unused', 'unasked'])
  .describe(
    '`clash`: two writers have used one file, so results can be wrong. `access`: an item needs a private path. `refused`: the machine cannot run an item. The machine itself writes these three texts. `slow`: items that it had begun were taken back. `lost`: its node was lost. `unused`: it was too late, or not needed. `unasked`: it has never answered for this job',
  );

/** A reason why a node has not run an item. */
export const causeSchema = z.object({
  kind: causeKindSchema,
  topic: z.string().max(nodeStatisticsLimits.textChars).describe('is equal for all causes with the same remedy'),
  message: z.string().max(nodeStatisticsLimits.textChars).describe('completes "The machine ran no item, because"'),
  hint: z.string().max(nodeStatisticsLimits.textChars).optional(),
  annotations: annotationsSchema,
});
export type Cause = z.infer<typeof causeSchema>;

/** How a remote node classifies its own refusal. */
export const fallbackTopicSchema = causeSchema
  .pick({ topic: true })
  .extend({ kind: causeKindSchema.extract(['clash', 'access', 'refused']) });
export type FallbackTopic = z.infer<typeof fallbackTopicSchema>;

const machineShareSchema = z.object({
  name: nodeIdSchema.describe('the name of its first node'),
  isSubmitter: z.boolean().optional().describe('the job was submitted from this machine; all its nodes count as one'),
  items: count('number of items that have succeeded there'),
  fetchedBytes: count('number of bytes that it has fetched from the submitter').optional(),
});
export type MachineShare = z.infer<typeof machineShareSchema>;

export const nodeStatisticsSchema = z.object({
  machines: z.array(machineShareSchema).describe("the submitter's machine, and then the others by their items"),
  unlisted: z.object({ machines: z.int(), items: z.int() }).optional().describe('the sum of all further machines'),
  causes: z
    .array(
      causeSchema
        .omit({ topic: true })
        .extend({ machines: z.array(nodeIdSchema).describe('the text comes from the first one') }),
    )
    .describe('why machines have not run items, the most urgent cause first'),
});
export type NodeStatistics = z.infer<typeof nodeStatisticsSchema>;

export const sharesSchema = nodeStatisticsSchema.omit({ causes: true });
export type Shares = z.infer<typeof sharesSchema>;

interface SharedJob extends ExtensionFacts {
  readonly contact: NodeId;
  readonly options: Parameters<typeof listWantedHosts>[0];
}

/** Sorts by items, the largest share first. `lab2` precedes `lab10`. */
const compareShares = (one: MachineShare, other: MachineShare): number =>
  other.items - one.items || one.name.length - other.name.length || (one.name < other.name ? -1 : 1);

const sumItems = (shares: readonly MachineShare[]): number => shares.reduce((sum, { items }) => sum + items, 0);

/** Returns the shares of the submitter's nodes, and the sorted shares of the others. A host appears even if it has never connected. */
export function divideShares(
  job: SharedJob,
  ofNodes: readonly MachineShare[],
): Record<'own' | 'others', MachineShare[]> {
  const ownNodes = listSubmitterNodes(job);
  const hosts = listWantedHosts(job.options).map((name) => ({ name: name as NodeId, items: 0 }));
  const all = removeDuplicates([...hosts, ...ofNodes], ({ name }) => name);
  return {
    own: all.filter(({ name }) => ownNodes.includes(name)),
    others: all.filter(({ name }) => !ownNodes.includes(name)).sort(compareShares),
  };
}

/** Returns the shares of the submitter's machine and of at most `max` others. */
export function summarizeShares(job: SharedJob, ofNodes: readonly MachineShare[], max: number): Shares {
  const ownNodes = listSubmitterNodes(job);
  const { own, others } = divideShares(job, ofNodes);
  const items = sumItems(own);
  const rest = others.slice(max);
  return {
    machines: [...ownNodes.slice(0, 1).map((name) => ({ name, isSubmitter: true, items })), ...others.slice(0, max)],
    ...(rest.length > 0 && { unlisted: { machines: rest.length, items: sumItems(rest) } }),
  };
}

/** The remedy for a machine that has run no item only because the submitter's machine was faster. */
export const onlyHostsHint = 'To keep items off your machine, add -S 0/:';
