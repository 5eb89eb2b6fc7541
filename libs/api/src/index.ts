export { ApiModule } from './api.module.js';
export { SessionController } from './auth/session.controller.js';
export { parseJson, readJson } from './body/body.js';
export { ArchiveLimiter } from './body/code-part.js';
export { discardRemainingBody } from './body/discard-body.js';
export { createUploadIdleFault, onIdleBody } from './body/idle-body.js';
export { readMultipart } from './body/multipart.js';
export { readUpload } from './body/upload-body.js';
export { ClusterController } from './cluster/cluster.controller.js';
export { checkKeyChange } from './cluster/gossip-key-rules.js';
export { MembersController } from './cluster/members.controller.js';
export { NodesController } from './cluster/nodes.controller.js';
export { Nodes } from './cluster/nodes.js';
export { Failures } from './jobs/failures.js';
export { readItemTexts } from './jobs/item-texts.js';
export { JobEndSignal, JobSignals } from './jobs/job-end-signals.js';
export { Jobs } from './jobs/jobs.js';
export { FilesController } from './jobs/results/files.controller.js';
export { FollowResults } from './jobs/results/follow-results.js';
export { JobFiles } from './jobs/results/job-files.js';
export { PartialResults, formatPartialCursor, parsePartialCursor } from './jobs/results/partial-results.js';
export { endAtRestart } from './jobs/results/restarts.js';
export { Results, withResult } from './jobs/results/results.js';
export { toTextPages } from './jobs/results/text-results.js';
export { EventsController } from './jobs/streams/events.controller.js';
export { OutputController } from './jobs/streams/output.controller.js';
export { toJobView } from './jobs/view.js';
export { LocksController } from './locks/locks.controller.js';
export { Locks } from './locks/locks.js';
export { ObjectsController } from './objects/objects.controller.js';
export { openApiDocument } from './openapi/openapi.js';
export {
  failuresQuery,
  itemsQuery,
  listQuery,
  noQuery,
  parseQuery,
  parseWait,
  partsQuery,
  resultsQuery,
  rowsQuery,
  submitQuery,
} from './openapi/query.js';
export { LiveState } from './page/live/live-state.js';
export { LiveController } from './page/live/live.controller.js';
export { PageController } from './page/page.controller.js';
export { Timelines } from './page/timeline/timelines.js';
export { apiConfig, apiLimits } from './shared/config.js';
export { JobStoreClient, type JobWithCounts } from './shared/job-store-client.js';
export { Metrics } from './shared/metrics.js';
export { sendPages } from './shared/streaming.js';
export * as queries from './openapi/query.js';
