import { readEnvironment } from './environment.js';

/**
 * Returns the words by which `ps` shows a process, such as `das: node-1: executor` (ADR 118). Without `node`, the process belongs to the node
 * of this process, if there is one.
 */
export const formatProcessTitle = (role: string, node = readEnvironment()['DAS_NODE']): string =>
  ['das', node, role].filter(Boolean).join(': ');
