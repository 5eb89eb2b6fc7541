/**
 * The functions of this library for programs that are not services. They have their own entry point (`@das/platform/basics`), because the
 * main entry point also loads Nest and OpenTelemetry. That takes half a second of CPU time, which is too long for short commands.
 */
export { type AuditEntry, writeAudit } from './access/audit.js';
export { SecretBox, deriveVariablesKey } from './secret-box.js';
export { generateToken, hashToken, isSignedToken } from './access/token-text.js';
export { frozenAfterMs, replyToPings, watchChild } from './service/child-watch.js';
export { SystemClock } from './clock.js';
export { createId, createUuid, createRandomKey } from './ids.js';
export { hasRestTls } from './rest-tls.js';
export { ConfigError, type InvalidSetting, type Env, loadConfig, readSecretSetting, secretSettings } from './config.js';
export { formatProcessTitle, getHostName, isInPod, readEnvironment, withNodeName } from './environment.js';
export { countCores } from './machine/cores.js';
export {
  findProgram,
  findShellProgram,
  getInstallFolder,
  hasRight,
  installCommand,
  listProgramFolders,
} from './machine/find-program.js';
export { type Gpu, findGpus } from './machine/gpus.js';
export { getUserFolder, listPrivatePlaces, recordHome } from './machine/private-places.js';
export { readSpareBytes } from './machine/spare-space.js';
export { hasTimeZone, readTimeZone } from './machine/time-zone.js';
export { getTunnelSocket } from './http/tunnel-sockets.js';
export { replaceFile } from '@das/atomic-fs';
export { getCaMark, requestHttp, startHttpRequest, type Trust } from './http/request-http.js';
export { readDownloadTrust } from './http/download-trust.js';
export { acceptUpgrade, dialUpgrade } from './http/upgrade.js';
export { PinMismatchError, computePin, readCertificateExpiry, fetchPinnedCa, splitPin } from './http/pinned-ca.js';
export { selectWorkerFlags, selectWorkerOptions } from './node-flags.js';
export { freeMemory } from './free-memory.js';
export { createStartWait, waitsWithoutLimit } from './service/start-wait.js';
export { sleep, unlessAborted, waitUntil, yieldTurn } from './waiting.js';
export { CredentialError, StartError, findClusterHint } from './start-error.js';
export { StopSignals, stopChild } from './stop-signals.js';
