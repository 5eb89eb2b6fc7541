/* The headers and fields that the extension for workspace jobs adds to the API. One table declares the whole API, so they are here. */
import { z } from 'zod';
import { digestSchema, nodeIdSchema } from '../values/ids.js';
import { seriesSchema } from './series.js';

/** The header with which a client presents the key of a workspace. Only REST has it, so the key never reaches the message bus. */
export const workspaceKeyHeader = 'Das-Workspace-Key';

export const workspaceKeySchema = z
  .string()
  .regex(/^[\da-f]{64}$/, 'expected 64 hexadecimal digits')
  .optional()
  .describe(
    'Secret of a job that runs in the environment of its submitter. `das` and the Python client send it. Without it, a new job runs in a sandbox',
  );

/** The nodes of the submitter's own machine. */
const ownNodesSchema = z
  .array(nodeIdSchema)
  .max(64)
  .optional()
  .describe('for a job with a workspace: the nodes of the submitter. While one of them is down, the job waits for it');

/** The file service enforces the trust. This field only saves the nodes from asking it (ADR 29). */
const isUntrustedSchema = z
  .boolean()
  .optional()
  .describe('for a job with a workspace: the submitter does not trust the cluster, so no node runs the job remotely');

/** Like {@link isUntrustedSchema}, it only saves requests. The submitter has already been told the reason. */
const staysLocalSchema = z
  .boolean()
  .optional()
  .describe(
    'for a job with a workspace: some of its variables may not leave the machine of the submitter, so no other one runs it',
  );

/** The permission to run a command with the programs of another machine, in a transfer folder (ADR 30). */
export const hostProgramsSchema = z
  .object({
    when: z.enum(['always', 'withoutMount']),
    arch: z.string().max(32).describe('the processor of the submitter; a host with another one cannot use a mount'),
  })
  .describe('for a command with a workspace: SSH hosts may use their own programs');
export type HostPrograms = z.infer<typeof hostProgramsSchema>;

/** A job with this field runs in the environment of its submitter. A job without it runs in a sandbox (ADR 25). */
export const workspaceSchema = z.object({
  id: digestSchema.describe(
    'SHA-256 of the key, and the name of the workspace manifest on the machine of the submitter',
  ),
  ownNodes: ownNodesSchema,
  isUntrusted: isUntrustedSchema,
  staysLocal: staysLocalSchema,
  hostPrograms: hostProgramsSchema.optional(),
  mayRunRemotely: z
    .boolean()
    .optional()
    .describe('other machines may run the job remotely, because its owner trusts them and may use their network'),
});

export const extensionHeaders = { [workspaceKeyHeader]: workspaceKeySchema };

/** A submission without the header must have none of these fields. */
export const extensionFields = {
  ownNodes: ownNodesSchema,
  series: seriesSchema.optional(),
  isUntrusted: isUntrustedSchema,
  staysLocal: staysLocalSchema,
  hostPrograms: hostProgramsSchema.optional(),
  workspaceName: z
    .string()
    .max(8_192)
    .optional()
    .describe(
      'with an idempotency key: workspaces with the same name count as one, so the key can return the job of another one',
    ),
};

export const extensionSpecFields = { workspace: workspaceSchema.optional() };

export const extensionViewFields = {
  workspace: digestSchema
    .optional()
    .describe('ID of the workspace, if the job runs in the environment of its submitter; omitted for a sandbox job'),
  staysLocal: staysLocalSchema,
};
