export {
  type AttemptView,
  type EarlierWork,
  type Environment,
  type PartItems,
  type RemoteControl,
  type ReportedResults,
  type Slot,
  ItemsFailedError,
} from './environment.js';
export { isLocaleInstalled } from './locales.js';
export { type MaskedStream, SecretMask, listMaskedNames, nameMaskedVariables, noMask } from './secret-mask.js';
export type { WorkerHooks, WorkerSetup } from './worker-setup.js';
export { type OwnParser, type ParserRequest, ExecutorExtension, ExecutorHost } from './executor-extension.js';
