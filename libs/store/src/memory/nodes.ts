import { checkRegistration } from '../core/nodes.js';
import type { MemoryOperation } from './data.js';

export const registerNode: MemoryOperation<'registerNode'> = ({ data }, node) => {
  checkRegistration(data.nodes.get(node.name));
  data.nodes.set(node.name, node);
  return {};
};

export const findNode: MemoryOperation<'findNode'> = ({ data }, { name }) => ({ node: data.nodes.get(name) });
