import { once } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import type { ClusterClient } from '@das/api-client';
import { type JobView, api, jobViewSchema, toHttpRequest } from '@das/contracts';
import { startRequest } from './cli-client.js';
import { type SubmissionParts, createMultipartBody, createMultipartEnd } from './multipart.js';

/** The caller of a submission provides this object. Its `signal` aborts the submission. */
export interface Submission {
  readonly signal: AbortSignal;
  /** Called before the last bytes of the body are sent. After this call, the cluster may create the job. */
  onSent(): void;
}

/**
 * Sends a submission to the current node, once. Unlike `fetch`, this function can read an error response that arrives while the input is
 * still being sent.
 * @throws ProblemError if the node refuses the submission; errors of the connection and of the input.
 */
export async function sendSubmission(
  client: ClusterClient,
  parts: SubmissionParts,
  boundary: string,
  submission: Submission,
): Promise<JobView> {
  const { request, response } = await send(client, parts, boundary, submission);
  const body = await text(response);
  // After an early refusal, the open request would keep this process running until the node closes the connection.
  if (!request.writableEnded) request.destroy();
  const status = response.statusCode ?? 0;
  if (status >= 300) throw client.createError(status, body);
  return jobViewSchema.parse(JSON.parse(body));
}

async function send(
  client: ClusterClient,
  parts: SubmissionParts,
  boundary: string,
  submission: Submission,
): Promise<{ request: ClientRequest; response: IncomingMessage }> {
  const http = parts.retryOf === undefined ? api.submitJob.http : api.retryJob.http;
  const headers = { ...parts.headers, 'content-type': `multipart/form-data; boundary=${boundary}` };
  const options = { headers, signal: submission.signal };
  const { request, responded } = startRequest(client, toHttpRequest(http, { job: parts.retryOf }, true), options);
  let done = false;
  const onDone = (): void => {
    done = true;
    // Closes the input. An idle terminal or pipe would otherwise keep this process running.
    parts.close?.();
  };
  responded.then(onDone, onDone);
  try {
    for await (const chunk of createMultipartBody(parts, boundary)) {
      if (done) break;
      if (!request.write(chunk)) await Promise.race([once(request, 'drain'), responded]);
    }
    if (!done) {
      submission.onSent();
      request.end(createMultipartEnd(boundary));
    }
  } catch (thrown) {
    // If the node has already responded, `onDone` has closed the input while it was being read. This causes an error, which is ignored.
    if (!done) {
      request.destroy();
      throw thrown;
    }
  }
  return { request, response: await responded };
}
