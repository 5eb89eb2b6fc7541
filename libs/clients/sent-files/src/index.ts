export { followApplication } from './application.js';
export { type ImportGraph, followImports, needsFiles } from './imports.js';
export { escapeParentheses, findIncludedFiles } from './include.js';
export { type CodeFiles, addPackageFiles, placeModules } from './module-files.js';
export { checkArchivedFiles, checkSentFiles, createSendingTest } from './private-files.js';
export { createProjectTest } from './project.js';
export { isEnvironmentName } from '@das/private-files';
