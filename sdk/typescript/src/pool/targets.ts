/** The receiver of a pool's calls in a worker: the exports of a module, or the providers of a Nest module. */
export interface Target {
  call(name: string, args: readonly unknown[]): unknown;
  /** Calls no code of the user. @throws TypeError if one of the providers is missing. */
  checkProviders?(names: readonly string[]): void;
}

/** The exports of a module. */
export type Exports = Readonly<Record<string, unknown>>;

/** Its calls throw a TypeError if the module has no function with their name. */
export const toTarget = (exports: Exports): Target => ({ call: (name, args) => findFunction(exports, name)(...args) });

/** `import()` shows the exports of a CommonJS module as its default export, and only some of them also by name. */
function findFunction(exports: Exports, name: string): (...args: unknown[]) => unknown {
  const owners = [exports['default'], exports].map((owner) => Object(owner) as Exports);
  if (name !== 'default') owners.reverse();
  const owner = owners.find((one) => Object.hasOwn(one, name) && typeof one[name] === 'function');
  if (owner !== undefined) return (owner[name] as () => unknown).bind(owner);
  const names = new Set(owners.flatMap((one) => Object.keys(one).filter((key) => typeof one[key] === 'function')));
  throw new TypeError(`the module exports no function "${name}"; it has ${[...names].join(', ') || 'none'}`);
}
