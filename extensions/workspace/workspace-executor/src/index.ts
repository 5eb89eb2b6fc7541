export { workspaceConfig } from './config.js';
export { WorkspaceModule } from './workspace.module.js';
