import { z } from 'zod';

/** Sandbox modes of a node. docs/reference/security.md describes the restrictions of each. */
export const sandboxSchema = z.enum(['bwrap', 'landlock', 'none']);
export type SandboxMode = z.infer<typeof sandboxSchema>;

export const sandboxWarningSchema = z
  .string()
  .optional()
  .describe('why the node does not use bwrap, or what its sandbox lacks; omitted for the complete sandbox');

/** Resources that a node limits with control groups. Such a limit applies to a worker and its child processes together. */
export const cgroupLimitsSchema = z.array(z.enum(['memory', 'processes']));
export type CgroupLimit = z.infer<typeof cgroupLimitsSchema>[number];

/** Sandbox modes without full isolation. */
export const weakSandboxSchema = sandboxSchema.exclude(['bwrap']);
export type WeakSandbox = z.infer<typeof weakSandboxSchema>;
export const isWeak = (layer: SandboxMode | undefined): layer is WeakSandbox =>
  layer !== undefined && layer !== 'bwrap';

/** The sandbox modes without full isolation in which parts of a job ran. Omitted if there are none. */
export const weakSandboxesSchema = z
  .array(weakSandboxSchema)
  .optional()
  .describe('sandbox modes weaker than bwrap that committed parts of the job ran in; omitted if there were none');
