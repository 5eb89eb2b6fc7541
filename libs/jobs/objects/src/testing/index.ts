/** The contract suite for adapters in other packages. */
export { objectStorageContract } from './object-storage.contract.js';
