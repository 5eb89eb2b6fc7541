export * from './operation.js';
export * from './bus/messages.js';
export { type Claim, type MessageAccess, aboutSender, hasRole } from './access/senders.js';
export { findServiceRole, serviceRoles } from './bus/service-roles.js';
export { type Permissions, listMessages, listPermissions } from './bus/permissions.js';
export * from './access/renewal.js';
export * from './access/scopes.js';
export * from './access/tokens.js';
export * from './values/annotations.js';
export * from './values/ids.js';
export * from './values/limits.js';
export * from './command.js';
export { type Assignment, type TimeSlice, assignmentSchema, findTimeSlice, isSpeculative } from './assignment.js';
export * from './values/job-defaults.js';
export * from './values/language.js';
export * from './values/runtimes.js';
export * from './values/resources.js';
export * from './values/needs.js';
export * from './values/node-credential.js';
export * from './nodes/start-options.js';
export * from './nodes/setting-names.js';
export * from './nodes/version.js';
export * from './nodes/local-report.js';
export * from './nodes/new-options.js';
export * from './values/node-limits.js';
export * from './values/hosts.js';
export * from './values/part-filter.js';
export * from './values/placement.js';
export * from './values/places.js';
export * from './values/batches.js';
export * from './api/permitted-limits.js';
export * from './values/output/command-outcome.js';
export * from './values/output/frames.js';
export * from './values/output/item-output.js';
export * from './values/output/lines.js';
export * from './values/quotas.js';
export * from './values/rate.js';
export * from './values/repeat-counts.js';
export * from './values/repeats.js';
export * from './values/waiting.js';
export * from './values/waiting-text.js';
export * from './values/option-names.js';
export * from './values/option-text.js';
export { type OptionUnit, haltPattern, optionUnits, perNodePattern } from './values/option-units.js';
export * from './origin.js';
export * from './values/traceparent.js';
export * from './values/surroundings.js';
export * from './values/variables.js';
export * from './access/extension.js';
export * from './access/series.js';
export * from './values/ranges.js';
export * from './job-options.js';
export * from './job.js';
export * from './part.js';
export * from './values/machine-load.js';
export * from './values/sandbox.js';
export * from './objects.js';
export * from './locks.js';
export * from './policy/policies.js';
export * from './policy/texts.js';
export * from './resubmission.js';
export * from './failures.js';
export * from './timeline.js';
export * from './downtime.js';
export * from './bus/attempt-lists.js';
export {
  type NodeFilter,
  type NodeQuery,
  type NodeSummary,
  type ServiceSummary,
  nodeFilterSchema,
} from './nodes/filter.js';
export { takePage } from './values/pages.js';
export * from './values/extension.js';
export * from './values/node-statistics.js';
export * from './values/remote/remote-progress.js';
export * from './values/remote/fallback-reason.js';
export * from './values/remote/stored-fit.js';
export * from './nodes/running-attempts.js';
export { type NodePermit, limitOffer, listExcess, nodePermitSchema } from './values/node-permit.js';
export { type ServiceName, serviceNames } from './values/service-names.js';
export * from './nodes/missing-services.js';
export {
  describeMissingService,
  dropMissingInstances,
  formatInstances,
  instanceReportEveryMs,
  summarizeServices,
} from './nodes/instances.js';
export { selectNodes } from './nodes/selection.js';
export * from './errors.js';
export { parseValid, createValidationFault } from './validation-fault.js';
export { checkStart, checkTenant } from './check-schedule.js';
export { describePart, formatPartId, nameItem, parsePartId } from './part-id.js';
export * from './api/index.js';
export * from './api/join-messages.js';
export * from './access/servers.js';
export * from './api/fit.js';
