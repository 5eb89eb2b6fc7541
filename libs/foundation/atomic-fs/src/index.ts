export { flushFolder, flushTree } from './flush.js';
export { createFileSync, replaceFileSync } from './write-sync.js';
export { createFile, moveIntoPlace, replaceContendedFile, replaceFile } from './write.js';
