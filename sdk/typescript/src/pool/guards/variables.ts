/* Lets code fail if it reads an environment variable that its caller has, but has not passed. It would continue with a default otherwise. */

/** The variables of a caller that the option `env` omits. */
export interface WithheldVariables {
  readonly withheld?: readonly string[];
  /** The names among them that packages read only to learn about the machine, or for debugging. */
  readonly probed?: readonly string[];
}

/** Throws if the caller has withheld this variable by omission. */
export type CheckVariable = (name: string) => void;

export const explainWithheld = (name: string): string =>
  `the code or one of its packages reads the environment variable ${name}, which the caller has, but the option env of the pool omits. ` +
  `Add it, as in env: ['${name}'], or pass env: 'all'. To run without it, pass an object, as in env: { ${name}: undefined, OTHER: process.env.OTHER }`;

/** Returns whether the code that has called `trap` depends on the variable. Node.js and the worker itself never do. */
export function isNeededByReader(trap: (...args: never) => unknown, isProbed: boolean): boolean {
  // oxlint-disable-next-line unbound-method -- It is only restored.
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  Object.assign(Error, { prepareStackTrace: (_: Error, sites: unknown) => sites, stackTraceLimit: 3 });
  try {
    Error.captureStackTrace(holder, trap);
    // A built-in function, such as `Reflect.get`, has no file.
    const file = holder.stack?.map((site) => site.getFileName()).find(Boolean);
    return typeof file === 'string' && !/^(node|das):/.test(file) && !(isProbed && /[\\/]node_modules[\\/]/.test(file));
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

/** Only a read of a missing variable reaches the prototype, so the others cost nothing. */
export function guardVariables(withheld: ReadonlySet<string>, probed: readonly string[], check: CheckVariable): void {
  // oxlint-disable-next-line no-restricted-properties -- The guard needs the object itself.
  const { env } = process;
  const prototype = Object.getPrototypeOf(env) as object;
  function get(target: object, name: string | symbol, receiver: unknown): unknown {
    if (typeof name === 'string' && withheld.has(name) && isNeededByReader(get, probed.includes(name))) check(name);
    return Reflect.get(target, name, receiver);
  }
  function has(target: object, name: string | symbol): boolean {
    if (typeof name === 'string' && withheld.has(name) && isNeededByReader(has, probed.includes(name))) check(name);
    return Reflect.has(target, name);
  }
  Object.setPrototypeOf(env, new Proxy(prototype, { get, has }));
}

export interface ConfigPackage {
  readonly ConfigService: { readonly prototype: { get(this: unknown, name: unknown, ...more: unknown[]): unknown } };
}

/** A schema of `@nestjs/config` validates a copy of the variables, and fills in its defaults. So only the service shows what is read. */
export function guardConfigService({ ConfigService: { prototype } }: ConfigPackage, check: CheckVariable): void {
  // oxlint-disable-next-line unbound-method -- It gets its `this` below.
  const { get } = prototype;
  prototype.get = function (name, ...more) {
    if (typeof name === 'string') check(name);
    return get.call(this, name, ...more);
  };
}
