export { WorkspaceApiModule } from './workspace-api.module.js';
