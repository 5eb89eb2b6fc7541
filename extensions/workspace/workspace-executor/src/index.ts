export { workspaceConfig } from './config.js';
export { WorkspaceModule } from './workspace.module.js';

// The tests of the executor check how these classes work together with it.
export { WorkspaceEnvironment } from './attempts/workspace-environment.js';
export { MountEnvironments } from './environments/mount-environments.js';
export { ExtentCache } from './remote/extent-cache.js';
export { RemoteJobs } from './remote/remote-jobs.js';
export { PartFallbackError } from './remote/attempt-file-session.js';
