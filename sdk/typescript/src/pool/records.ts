/* Helpers for values that travel as a plain object, which is called their record here. */

export type ValueRecord = Record<string, unknown>;

/** Returns the kind of an object, such as `Map`. Unlike `instanceof`, it also works for the objects of another context, as in Jest. */
export const getTag = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

/** @throws TypeError unless devalue has created a plain object. A hostile text could name an instance, whose getters would then run. */
export function checkRecord(value: unknown): ValueRecord {
  if (!hasPrototype(value, Object.prototype)) throw new TypeError('expected the record of a value');
  return value as ValueRecord;
}

export const isPlainArray = (value: unknown): value is unknown[] => hasPrototype(value, Array.prototype);

const hasPrototype = (value: unknown, prototype: object): boolean =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === prototype;

const indexMax = 2 ** 32 - 2;

/**
 * Call this before an object gets a key of a worker's choice. For an index such as 1023, V8 would allocate all lower ones too, so a hostile
 * text could demand 800 times its size. An object that has had the highest index stores only the elements that it has.
 */
export function prepareKey(target: object, key: string | number): void {
  if (Array.isArray(target) || !/^\d+$/.test(String(key)) || Object.hasOwn(target, indexMax)) return;
  Reflect.set(target, indexMax, undefined);
  Reflect.deleteProperty(target, indexMax);
}

/**
 * Returns a reviver for devalue that creates one value for each record. If a value refers to itself, devalue calls the reviver twice: first
 * with an incomplete record, and then with the complete one.
 */
export function createRecordReviver<T extends object>(
  create: (record: ValueRecord) => T,
  fill: (value: T, record: ValueRecord) => unknown,
): (record: unknown) => T {
  const created = new Map<unknown, T>();
  const completed = new Set<unknown>();
  return (given) => {
    const record = checkRecord(given);
    // Further calls come only from a hostile text, which could keep the program busy with them.
    if (completed.has(record)) throw new TypeError('several values have the same record');
    if (created.has(record)) completed.add(record);
    const value = created.get(record) ?? create(record);
    created.set(record, value);
    fill(value, record);
    return value;
  };
}
