/*
 * Distinguishes the classes of JavaScript from the classes of a program. A comparison with `Map.prototype` is not enough for that, because each
 * context has its own built-in classes, and Jest runs a test in another context than the modules of Node.js.
 */
import { getTag } from './records.js';

const errorName = /^(?:Aggregate|Eval|Range|Reference|Syntax|Type|URI)?Error$/;

/** Returns whether an object has a class that the receiver does not get by itself. `Object.create(defaults)` counts as such a class. */
export function hasCustomClass(value: object): boolean {
  const prototype = findPrototype(value);
  if (prototype === null || prototype === Object.prototype || prototype === Array.prototype) return false;
  const tag = getTag(value);
  const name = findNativeName(prototype);
  if (name !== undefined) return tag === 'Error' ? !errorName.test(name) : name !== tag.replace('Temporal.', '');
  // Node.js writes these classes in JavaScript, and fake timers replace `Date`.
  // oxlint-disable-next-line no-restricted-properties -- Only the class is compared, and no clock is read.
  return ![URL, URLSearchParams, globalThis.Date, globalThis.Buffer].some((known) => known?.prototype === prototype);
}

/** Returns the name of the built-in class, such as `Map`, that keeps the content of these instances outside their properties. */
export function findBuiltInBase(prototype: object | null): string | undefined {
  if (prototype === null) return undefined;
  const name = findNativeName(prototype);
  if (name === undefined) return findBuiltInBase(Object.getPrototypeOf(prototype) as object | null);
  return name === 'Object' || errorName.test(name) ? undefined : name;
}

/** Returns the name of an object's class for a message, or undefined if it has none. */
export function findClassName(value: object): string | undefined {
  const name: unknown = (value.constructor as { readonly name?: unknown } | undefined)?.name;
  return typeof name === 'string' && name !== '' && name !== 'Object' ? name : undefined;
}

/** Skips empty prototypes, because nothing is lost with them. Parsers of query strings create such objects. */
function findPrototype(value: object): object | null {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null || Object.hasOwn(prototype, 'constructor')) return prototype;
  return Reflect.ownKeys(prototype).length === 0 ? findPrototype(prototype) : prototype;
}

/** Returns the name of a prototype's own constructor, if that is not written in JavaScript. */
function findNativeName(prototype: object): string | undefined {
  const type: unknown = Object.hasOwn(prototype, 'constructor') && prototype.constructor;
  if (typeof type !== 'function') return undefined;
  // The errors of Node.js have subclasses that name the built-in class as their constructor.
  if (type.prototype !== prototype && !errorName.test(type.name)) return undefined;
  return /^function \w*\(\) \{\s*\[native code\]\s*\}$/.test(Function.prototype.toString.call(type))
    ? type.name
    : undefined;
}
