import { createSettings } from '@das/platform';
import { z } from 'zod';

/** The configuration of the extension. */
export const workspaceConfig = z.object({
  DAS_WRITE_CONFINEMENT: z
    .enum(['auto', 'off', 'landlock-1', 'landlock-2', 'landlock-3'])
    .default('auto')
    .describe(
      'Whether an SSH host confines the writes of items with --host-programs. Export it on that host, at the beginning of DAS_SSH_SETUP. auto: it does, and takes no part in such jobs without Landlock 2. off: items can change all files of the account. landlock-N: like auto on a kernel that has only this version.',
    )
    .meta({ topic: 'sandbox' }),
});
/** Injectable {@link workspaceConfig}. */
export class WorkspaceSettings extends createSettings(workspaceConfig) {}
