import type { JobView } from '@das/contracts';
import { createId } from '@das/platform/basics';
import type { Client } from '../client/client.js';
import { submitJob } from '../client/submit.js';
import type { Context } from '../context.js';
import { UsageError } from '../core/parse.js';
import { createCodeParts } from '../input/code.js';
import { resolveProgram } from '../input/program.js';
import { checkOutput } from '../output/destination.js';
import { checkOutputFolder } from '../output/output-folder.js';
import { type RunOptions, createSpec, runJob } from './run.js';

export interface RetryOptions extends RunOptions {
  readonly script?: string;
  readonly all?: boolean;
}

/**
 * `das retry ID`: runs the items that failed or never ran, and prints the complete result. The items and all other settings come from the
 * old job.
 */
export async function retry(context: Context<RetryOptions>, given: string): Promise<void> {
  const { options, world } = context;
  const { params, ...spec } = await createSpec(context);
  const hasParams = options.param !== undefined || options.paramJson !== undefined;
  const items = { items: options.all === true ? 'all' : 'failed', ...(hasParams && { params }) };
  const isNew = options.script !== undefined || options.command !== undefined;
  const words = options.script === undefined ? [] : [options.script];
  const program = isNew ? await resolveProgram(words, options, world) : undefined;
  await checkOutput(options.output, world);
  await checkOutputFolder(options, world);
  await runJob(context, async (client, interrupt) => {
    const old = await interrupt.waitFor(findJob(client, given));
    const sent = program && (await interrupt.waitFor(createCodeParts(client, program.code)));
    const parts = {
      path: `/v1/jobs/${old.id}/retry`,
      spec: { ...spec, ...items, ...program?.spec, ...sent?.spec },
      code: sent?.code,
      input: undefined,
    };
    return interrupt.waitFor(submitJob(client, parts, `das-${createId()}`, interrupt));
  });
}

/**
 * Returns the job to retry. `last` is the newest job that is no command of `das exec`, because people use such commands to examine a
 * failure. It is resolved before the submission, because a repeated submission would otherwise find the retry itself.
 */
async function findJob(client: Client, given: string): Promise<JobView> {
  if (given !== 'last') return client.get<JobView>(`/v1/jobs/${encodeURIComponent(given)}`);
  const [newest] = (await client.get<{ jobs: JobView[] }>('/v1/jobs', { once: 0, limit: 1 })).jobs;
  if (newest !== undefined) return newest;
  throw new UsageError('there is no job to retry; `last` skips the commands of `das exec`', {
    hint: 'start a job with das run SCRIPT',
  });
}
