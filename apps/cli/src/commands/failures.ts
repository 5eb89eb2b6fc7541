import { readWithFailover } from '@das/client';
import { api } from '@das/contracts';
import { withJobHint } from '../client/cli-client.js';
import type { Context } from '../context.js';
import { formatFailures } from '../output/failures.js';

/**
 * `das failures ID`: prints the failed items of a job, grouped by error. With `--json`, prints every failed item with its input and its
 * error.
 */
export async function printFailures(context: Context, given: string): Promise<void> {
  const client = await context.createClient();
  const job = await client.call(api.getJob, { job: given });
  const copyAll = async (): Promise<void> => {
    for await (const bytes of readWithFailover(client, api.listFailures, { job: job.id, items: true }))
      await context.io.out(bytes);
  };
  await context.printEither({
    text: async () =>
      context.print(undefined, formatFailures(job, await client.call(api.listFailures, { job: job.id }))),
    json: () => client.learn().then(() => withJobHint(job.id, copyAll())),
  });
}
