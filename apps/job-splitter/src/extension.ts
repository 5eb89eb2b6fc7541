/* What the job-splitter offers to an extension. Begin with `SubmissionRules`. */
export { ApiModule } from './api/api.module.js';
export { ClusterService } from './cluster/cluster.service.js';
export { RestAddressService } from './cluster/rest-address.service.js';
export { serveUpgrades } from './cluster/serve-upgrades.js';
export { type StoredItems } from './jobs/item-texts.js';
export { type ItemResult, PartialResultsService, parseResultLine } from './jobs/results/partial-results.service.js';
export { UserObjects } from './objects/user-objects.js';
export { Serves, createHttpCall } from './operations/serves.js';
export { type Caller, getVisibleOwner, requireScope } from './shared/caller.js';
export { type InputBlocks } from './submission/block-builder.js';
export { type CheckedSubmission } from './submission/checked-submission.js';
export { inlineBlocks } from './submission/cut-blocks.js';
export { InputStorerService } from './submission/input-storer.service.js';
export { type NewJob } from './submission/job-creator.service.js';
export { readKeyHash } from './submission/job-key.js';
export { checkHasWork, checkUpToDate } from './submission/resubmission-rules.js';
export {
  EarlierResultsService,
  checkSize,
  createMatch,
  findOutputWith,
} from './submission/reuse/earlier-results.service.js';
export { type ItemKeys, normalizeItem, shorten, usesPosition } from './submission/reuse/item-keys.js';
export { checkReusingJob, createReuseFault, hasFiles, reuseItemsMax } from './submission/reuse/reuse-rules.js';
export { SandboxRules } from './submission/sandbox-rules.js';
export { type SubmissionFacts, SubmissionRules } from './submission/submission-rules.js';
