import { type BigIntStats, fstatSync } from 'node:fs';

/**
 * Returns the status of a descriptor that may be a pipe or a socket. Use it instead of a plain `fstatSync`.
 *
 * Node.js keeps the result of the last plain `stat` call in a shared array, and its module loader stops following symbolic links while
 * that array describes a pipe or a socket (seen in 20.20). The next `import()` would then load a second copy of a library under its link
 * in node_modules, from where `locateFile` finds nothing. A call with `bigint` uses another array.
 * @throws the error of the system, if the descriptor is closed.
 */
export const statStream = (descriptor: number): BigIntStats => fstatSync(descriptor, { bigint: true });
