import { availableParallelism } from 'node:os';
import { type NodePermit, labelsSetting, limits, nodePermitSchema } from '@das/contracts';
import { type Env, loadConfig } from '@das/platform/basics';
import { z } from 'zod';

/** Returns the labels and slots with which the node joins. It may later use all its cores without a new invitation. @throws ConfigError. */
export function planPermit(env: Env): NodePermit {
  const settings = z.object({
    DAS_LABELS: labelsSetting,
    DAS_SLOTS: z.coerce.number().pipe(nodePermitSchema.shape.slots).default(0),
  });
  const { DAS_LABELS: labels, DAS_SLOTS: slots } = loadConfig(settings, env);
  return { labels, slots: Math.min(Math.max(slots, availableParallelism()), limits.slotsMax) };
}
