import type { ClusterClient } from '@das/client';
import { Fault, type JobOptions, api, checkPermittedLimits } from '@das/contracts';
import { toCliError } from '../core/cli-errors.js';
import { UsageError } from '../core/parse.js';

/**
 * Refuses a job that fits no node, before its files are sent. The cluster does the same check after the upload.
 * @throws UsageError, ProblemError, NoClusterError.
 */
export async function checkCapacity(client: ClusterClient, options: JobOptions, signal: AbortSignal): Promise<void> {
  const { limits, cpus, gpus } = options;
  if ((limits ?? cpus ?? gpus) === undefined) return;
  const { nodes } = await client.call(api.listNodes, {}, { signal });
  try {
    checkPermittedLimits(options, nodes);
  } catch (thrown) {
    if (!(thrown instanceof Fault)) throw thrown;
    const { field } = toCliError({ detail: thrown.message, field: thrown.details.field });
    throw new UsageError(thrown.message, { field, hint: thrown.hint });
  }
}
