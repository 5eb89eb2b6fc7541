import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

type Functions = Record<string, (...args: unknown[]) => unknown>;

/** Returns the error for a call of `node:fs`, or undefined to permit it. */
type FindError = (args: readonly unknown[]) => Error | undefined;

/** Lets the three forms of a function of `node:fs` fail, each in its own way. Returns a function that undoes this. */
export function guardFileFunction(name: string, findError: FindError): () => void {
  const undos: Array<() => unknown> = [];
  function wrap(owner: Functions, key: string, fail: (error: Error, args: unknown[]) => unknown): void {
    const original = owner[key]!;
    const guarded = (...args: unknown[]): unknown => {
      const error = findError(args);
      return error === undefined ? original(...args) : fail(error, args);
    };
    owner[key] = Object.defineProperties(guarded, Object.getOwnPropertyDescriptors(original));
    undos.push(() => owner[key] === guarded && (owner[key] = original));
  }
  const plain = fs as unknown as Functions;
  wrap(plain, `${name}Sync`, (error) => {
    throw error;
  });
  wrap(plain, name, (error, args) => process.nextTick(args.at(-1) as () => void, error));
  wrap(fs.promises as unknown as Functions, name, (error) => Promise.reject(error));
  syncBuiltinESMExports();
  return () => {
    for (const undo of undos) undo();
    syncBuiltinESMExports();
  };
}

/** Returns the absolute path for an argument of `node:fs`, or undefined for a file descriptor. */
export function toPath(given: unknown): string | undefined {
  if (typeof given === 'string' || Buffer.isBuffer(given)) return resolve(String(given));
  return (given as Partial<URL> | undefined)?.protocol === 'file:' ? fileURLToPath(given as URL) : undefined;
}

export const isWithin = (folder: string, path: string): boolean => relative(folder, path).split(sep)[0] !== '..';

/** Lets a listing fail if it would show modules on the caller's machine that the sandbox lacks. The patterns are relative to `folder`. */
export function guardListings(
  folder: string,
  leftOut: readonly string[],
  createError: (message: string) => Error,
): void {
  const findError: FindError = ([given, options]) => {
    const path = toPath(given);
    if (path === undefined) return undefined;
    const isRecursive = (options as { recursive?: unknown } | undefined)?.recursive === true;
    const missing = leftOut.filter((pattern) => {
      const place = resolve(folder, pattern.replace(/(\*\*\/)?\*\.\w+$/, ''));
      if (path === place || (isRecursive && isWithin(path, place))) return true;
      return pattern.includes('**/') && (path === dirname(place) || isWithin(place, path));
    });
    if (missing.length === 0) return undefined;
    return createError(
      `the code lists the folder ${relative(folder, path) || '.'}, but the sandbox lacks modules that are there on your machine. ` +
        `Send them with the option include: [${missing.map((one) => `'${one}'`).join(', ')}], or list them in .dasignore if the pool must run without them`,
    );
  };
  for (const name of ['readdir', 'opendir']) guardFileFunction(name, findError);
}
