export * from './basics.js';
export { attributesEveryMs } from './service/attributes.js';
export { CredentialFile, getCredentialPath, readCredential, writeCredential } from './credentials/credential-file.js';
export { type CommonConfig, type Tokens, commonConfig, loadCommonConfig, loadTokens } from './common-config.js';
export { keepRenewed } from './credentials/keep-renewed.js';
export { type LogFields, type Logger, createLogger } from './logging.js';
export { readNatsOptions } from './service/connect.js';
export { getTraceparent, isExported, loadSdk } from './telemetry/exporters.js';
export type { Export, SpanExport } from './telemetry/sdk.js';
export { beginJobTrace, withSpan } from './telemetry/spans.js';
export {
  findTraceId,
  toAttemptSpanId,
  createAttemptTraceparent,
  isSampledPart,
  toJobSpanId,
  createJobTraceparent,
} from './telemetry/job-trace.js';
export {
  FINISH_WORK,
  READINESS,
  localReportChannel,
  serviceNames,
  startProgressChannel,
  type FinishWork,
  type Readiness,
  type RunningService,
  type ServiceContext,
  type ServiceDefinition,
  type ServiceName,
} from './service/service.js';
export {
  BUS,
  CLOCK,
  CommonSettings,
  DESCRIBE_NODE,
  ENVIRONMENT,
  EVENT_LOG,
  LOGGER,
  NEW_ID,
  NODE_ID,
  createSettings,
} from './service/settings.js';
export { loadSecretBox, loadVariablesKey } from './credentials/variables-key.js';
export { integerSetting, optionalIntegerSetting, textSetting } from './setting-types.js';
export { type HttpListener, closeServer, createListenError } from './service/health.js';
export { type StartOptions, startService } from './service/start-service.js';
export { limitHeapGrowth } from './service/heap-growth.js';
export { exitCodes, runMain, describeStartFailure } from './service/run-main.js';
