import { z } from 'zod';
import { limits } from './limits.js';
import { type Labels, labelsBytesMax, labelsSchema } from './placement.js';

export const nodePermitSchema = z
  .object({
    slots: z.int().min(0).max(limits.slotsMax),
    labels: labelsSchema.refine((labels) => JSON.stringify(labels).length <= labelsBytesMax, 'too many labels'),
    isReserved: z.boolean().optional().describe('the node gets only the jobs that name it'),
  })
  .describe('the labels that the node may have, and its maximum number of slots, until it joins again');
export type NodePermit = z.infer<typeof nodePermitSchema>;

/** The statements of a node that decide which work it gets. */
interface Offer {
  readonly slots: number;
  readonly labels?: Labels | undefined;
  readonly id?: string | undefined;
}

/** The fields of a node's row that limit its offer. A node with the authority has no permit, and no limits. */
interface Limited {
  readonly permit?: NodePermit | undefined;
  readonly id?: string | undefined;
}

/** Reduces the slots, labels and ID that a node claims to those of its row. */
export function limitOffer<Claimed extends Offer>(offer: Claimed, { permit, id }: Limited): Claimed {
  if (permit === undefined) return offer;
  const labels = Object.entries(offer.labels ?? {}).filter(([name, value]) => permit.labels[name] === value);
  return { ...offer, id, slots: Math.min(offer.slots, permit.slots), labels: Object.fromEntries(labels) };
}

/** Lists the slots and labels that {@link limitOffer} removes, as text. */
export function listExcess({ slots, labels = {} }: Offer, { permit }: Limited): string[] {
  if (permit === undefined) return [];
  const added = Object.entries(labels).filter(([name, value]) => permit.labels[name] !== value);
  return [...(slots > permit.slots ? [`${slots} slots`] : []), ...added.map((pair) => pair.join('='))];
}
