// Generates docs/reference/errors.md from the error catalog.
import { errorCodes } from '../../libs/foundation/contracts/dist/index.js';

const codes = Object.entries(errorCodes)
  .sort(([, a], [, b]) => a.status - b.status)
  .map(
    ([code, { status, retryable, title }]) =>
      `| <a id="${code}"></a>\`${code}\` | ${status} | ${retryable ? 'yes' : 'no'} | ${title} |`,
  );

/** Returns the page. */
export const formatErrors = () => `# Errors

The API reports errors as problem documents (RFC 9457, \`application/problem+json\`) with one of these codes, over [REST](rest.md#problem) and over
[NATS](nats.md#requests). The \`type\` of a document is \`urn:das-node:error:CODE\`. On this page, each code has the anchor \`#CODE\`.

## Errors of requests

| code | status | retry | meaning |
| --- | --- | --- | --- |
${codes.join('\n')}

## Failures of jobs and items

These codes appear in \`failure.code\` of a job, and in \`{"$error": …}\` at the position of a tolerated failed item:

| code | meaning |
| --- | --- |
| \`ITEM_RAISED\` | The script raised an exception for this item, or its result cannot be converted to JSON. The item is retried up to \`retries\` times. |
| \`COMMAND_LOST\` | The node of a command that runs once was lost, or restarted while the command ran. Its result is unknown, and it was not started again. |
| \`COMMAND_FAILED\` | The command exited with a code other than 0 or by a signal, or its output is not a valid result. The traceback has the last 20 lines of standard error, or of the output. |
| \`ITEM_IN_DOUBT\` | The item was interrupted, and its input file is missing or has changed. It may have finished, so a plain retry does not run it. Check its files; if they have only changed, \`das retry --in-doubt\` runs it. |
| \`COMMAND_NOT_RUN\` | The command exited with 126 or 127: the shell did not find a program, or cannot run it. The job ends if its first 20 items fail so. |
| \`FILES_KEPT\` | The item has run on a host with its own programs, but could not replace a file of your project. Its files are in a new folder, which the message names. The job starts no further item. |
| \`OUTPUT_LOST\` | The command has run, but its output cannot be stored, usually because a disk is full. The job ends, and keeps its finished items. |
| \`COMMAND_INVALID\` | The command cannot be started, or does not write one line for each item. The job fails at once. |
| \`ITEM_CRASHED\` | The worker process exited during this item (a signal, out of memory, \`os._exit\`). The item runs again alone, if it has a retry left. |
| \`ITEM_LIMIT\` | The item exceeded a limit of the job or of the node. The message names the limit and the option that raises it. The item runs again alone, if it has a retry left. |
| \`ITEM_TIMEOUT\` | The item made no progress for \`timeoutMs\`. The worker is stopped, and the item runs again if it has a retry left. |
| \`ITEM_ABORTED\` | The client has aborted the item, for example a call of a pool. If the item ran, its worker is stopped. The item is not retried. |
| \`ITEM_FAILED\` | Items failed, but the reason of the first failure is no longer available. |
| \`SCRIPT_RAISED\` | A step (\`split\`, \`reduce\`, \`gather\` or \`main\`) raised an exception. The step is retried up to \`retries\` times. |
| \`OUTPUT_SHARED\` | With \`--items-per-slot\` and \`--output-dir\`, a script wrote a file into the working directory instead of \`das.output_dir()\`. The job fails at once. |
| \`PART_RETURNED\` | Nodes returned a part repeatedly without running it. The message contains the last reason. |
| \`SCRIPT_IMPORT\` | The script cannot be imported. The job fails at once. |
| \`JOB_CANCELLED\` | The job was cancelled. |
| \`JOB_LEASE_EXPIRED\` | An open job was cancelled, because its client did not renew the lease. The client can send the missing items to a new job. |
| \`JOB_TIME_LIMIT\` | The job did not end before its deadline (\`--deadline\`). Finished items are kept; \`das retry\` runs the others. |
| \`JOB_RESTARTED\` | A later attempt of \`split\` returned different items, so the job restarted from zero. Clients that follow the results receive this code. |
`;
