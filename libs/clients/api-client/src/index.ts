/** The client of the REST API, for Node.js and browsers. Read client.ts first. */
export { type HttpInit, NodeClient, type RequestAt, type RequestOptions, type Route } from './client.js';
export { type Reply, readBody } from './body.js';
export { ClusterClient } from './cluster-client.js';
export { type CompletedItem, followCompleted, followCompletedLines } from './completed-items.js';
export { Condition, JobFeeder, abandonJob } from './job-feeder.js';
export { NoClusterError, ProblemError, describeError, explainCertificateError, hasCode } from './errors.js';
export { followJob, openWatched, readPastEvents, readWithFailover } from './job-follower.js';
export { callAfterSilence, compareAfterMs, quietMs, watchNode, withWatch } from './node-watch.js';
export { parseResult } from './parse-result.js';
export { readServerEvents, splitLines } from './sse.js';
export { type Refusal, type SubmissionSender, isCodeStored, listMissingObjects, submitUnderKey } from './submission.js';
