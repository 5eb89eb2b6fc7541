import { type JobSpec, hasTrait } from '@das/contracts';
import type { ExecutorHost } from '@das/environments';

/** The properties of a node that decide what it can offer instead of a mount. */
export type NodeTraits = Pick<ExecutorHost, 'isSshHost' | 'hasSandbox'>;

/** Returns the next step for a job that this node cannot mount. An SSH host has no `das` that a person could run. */
export function suggestWithoutMount(
  { language }: Pick<JobSpec, 'language'>,
  { isSshHost, hasSandbox }: NodeTraits,
): string {
  if (isSshHost && hasTrait(language, 'acceptsHostPrograms'))
    return 'Add --host-programs to let it use its own programs';
  const repair = isSshHost ? 'Run das status to see how to repair it' : 'Run das doctor there';
  return hasSandbox ? `${repair}, or use --sandbox` : repair;
}
