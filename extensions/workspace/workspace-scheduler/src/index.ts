export { workspaceScheduler } from './core/extension.js';
