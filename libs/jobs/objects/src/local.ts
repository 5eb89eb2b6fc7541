/* The part of this library that a client needs. It loads no server and no cache. */
export { FolderObjectStorage } from './folder/folder-storage.js';
export { checkOutput } from './output/check-output.js';
