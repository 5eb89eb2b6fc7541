import { z } from 'zod';
import { defineOperation } from '../operation.js';
import { nodeIdSchema } from '../values/ids.js';
import { serviceNames } from '../values/service-names.js';

export const missingServicesSchema = z.object({
  node: nodeIdSchema.describe('the node whose job-splitter has asked the services'),
  missing: z.array(z.enum(serviceNames)).max(serviceNames.length).describe('the services that have not replied'),
});
export type MissingServices = z.infer<typeof missingServicesSchema>;

/**
 * Asks a job-splitter which services do not reply to it. It needs the membership service and the election of its own node, and one
 * executor, results-store and telemetry service on any node. The reply takes up to 8 s. If no job-splitter replies, that service is missing.
 */
export const listMissingServices = defineOperation('jobs.missing-services', z.object({}), missingServicesSchema);

/** Time after which a service that receives a request counts as missing (ms). A service that has exited is noticed at once. */
export const serviceReplyMsMax = 5_000;
