/* The classes whose instances can travel between a program and its workers (ADR 32). A browser loads this file too. */
import { findBuiltInBase } from './prototypes.js';

/** The options of {@link registerClass}. */
export type ClassOptions<Instance, Data> = {
  /**
   * Identifies the class in stored values. The default is the name of the class. Set it if two classes have the same name, or if a minifier
   * renames them. Classes that you give the same `name` count as copies of one class, and values arrive as the latest one.
   */
  readonly name?: string;
} & (
  | { readonly encode?: never; readonly decode?: never }
  | {
      /** Converts an instance to a value that can be sent. */
      readonly encode: (instance: Instance) => Data;
      /** Reverses `encode`. Its argument can come from another machine, so treat it as input. */
      readonly decode: (data: Data) => Instance;
    }
);

/** @internal */
export interface Registration {
  readonly name: string;
  readonly hasGivenName: boolean;
  readonly prototype: object;
  readonly encode: ((instance: never) => unknown) | undefined;
  readonly decode: ((data: never) => unknown) | undefined;
}

interface Registry {
  readonly byName: Map<string, Registration>;
  readonly byPrototype: WeakMap<object, Registration>;
  /** The names that were registered since the program last waited for something. */
  readonly newNames: Set<string>;
}

/** A worker has two copies of this file: one in the script of the pool, and one in the package that the user's module imports. */
function getRegistry(): Registry {
  const shared = globalThis as Record<symbol, Registry | undefined>;
  return (shared[registryKey] ??= { byName: new Map(), byPrototype: new WeakMap(), newNames: new Set() });
}

const registryKey = Symbol.for('das-node.classes');

/**
 * Lets the instances of a class be arguments, items, results and errors of a pool. Call it at the top level of a file that both your
 * program and its workers load, such as the module of the pool. A subclass needs its own call.
 *
 * With the class alone, an instance arrives with its own properties and its prototype, and no constructor or setter runs. Private fields
 * (`#field`) cannot be copied like that, so such a class needs `encode` and `decode`, as do most classes of libraries.
 * @example registerClass(User);
 * @example registerClass(Decimal, { encode: (value) => value.toString(), decode: (text) => new Decimal(text) });
 * @throws TypeError if the class needs `encode` and `decode`, or a `name`.
 */
export function registerClass<Instance extends object, Data = never>(
  // A constructor can be private, as in Luxon's `DateTime`.
  type: { readonly name: string; readonly prototype: Instance },
  options: ClassOptions<Instance, Data> = {},
): void {
  if (typeof type !== 'function' || typeof type['prototype'] !== 'object')
    throw new TypeError('registerClass needs a class; if it gets undefined, look for a circular import');
  const { prototype, name: className } = type as { readonly name: string; readonly prototype: object };
  const { name = className, encode, decode, ...others } = options;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw new TypeError(`registerClass has no option ${unknown}; it takes name, encode and decode`);
  const registration = { name, hasGivenName: options.name !== undefined, prototype, encode, decode };
  checkRegistration(registration);
  const { byName, byPrototype, newNames } = getRegistry();
  byName.set(name, registration);
  byPrototype.set(prototype, registration);
  newNames.add(name);
  void Promise.resolve().then(() => newNames.delete(name));
}

function checkRegistration({ name, hasGivenName, prototype, encode, decode }: Registration): void {
  if (typeof name !== 'string' || name === '')
    throw new TypeError("the class has no name; give it one, as in registerClass(type, { name: 'User' })");
  if ((encode ?? decode) !== undefined && (typeof encode !== 'function' || typeof decode !== 'function'))
    throw new TypeError(`registerClass(${name}) needs both of the functions encode and decode, or neither`);
  const base = encode === undefined ? findBuiltInBase(prototype) : undefined;
  if (base !== undefined)
    throw new TypeError(
      `the content of a ${base} is not in its properties, so use registerClass(${name}, { encode, decode })`,
    );
  const { byName, newNames } = getRegistry();
  // A later registration can come from a hot reload. It replaces the earlier class, whose instances are then refused.
  if (!hasGivenName && newNames.has(name) && byName.get(name)?.prototype !== prototype)
    throw new TypeError(
      `two classes are registered as ${name}; give one of them another name, as in registerClass(${name}, { name: 'billing.${name}' })`,
    );
}

/** @internal */
export const findClassByName = (name: string): Registration | undefined => getRegistry().byName.get(name);

/** Returns the registration of exactly the class of this object. @internal */
export const findClassOf = (value: object): Registration | undefined =>
  getRegistry().byPrototype.get(Object.getPrototypeOf(value) as object);

/** Returns whether another class has taken the name of this one, and the user has not declared them the same. @internal */
export function isReplaced({ name, hasGivenName, prototype }: Registration): boolean {
  const latest = findClassByName(name);
  return latest?.prototype !== prototype && !(hasGivenName && latest?.hasGivenName === true);
}
