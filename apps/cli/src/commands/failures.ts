import { readWithFailover } from '@das/client';
import type { FailuresView, JobView } from '@das/contracts';
import { withJobHint } from '../client/cli-client.js';
import type { Context } from '../context.js';
import { formatFailures } from '../output/failures.js';

/**
 * `das failures ID`: prints the failed items of a job, grouped by error. With `--json`, prints every failed item with its input and its
 * error.
 */
export async function printFailures(context: Context, given: string): Promise<void> {
  const client = await context.createClient();
  const job = await client.get<JobView>(`/v1/jobs/${encodeURIComponent(given)}`);
  const path = `/v1/jobs/${job.id}/failures`;
  if (context.options.json !== true)
    return context.print(undefined, formatFailures(job, await client.get<FailuresView>(path)));
  await client.learn();
  const copy = async (): Promise<void> => {
    for await (const bytes of readWithFailover(client, path, { query: { items: '1' } })) await context.io.out(bytes);
  };
  await withJobHint(job.id, copy());
}
