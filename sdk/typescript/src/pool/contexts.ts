/* Carries chosen parts of a caller's asynchronous context to its calls and jobs. A browser loads this file too. */
import { Fail } from '../fail.js';

/** The options of {@link registerContext}. */
export interface ContextHook<Value> {
  /** Runs in the caller, at each call and each `submit`. Returns a small JSON value, or undefined if there is nothing to restore. */
  readonly capture: () => Value | undefined;
  /** Runs in the worker, around each call and each item. It must call `run`, and return its result. */
  readonly restore: (value: Value, run: () => unknown) => unknown;
}

/** The captured values, by the names of their hooks. */
export type CapturedContext = Record<string, unknown>;

const registryKey = Symbol.for('das-node.contexts');

/** A worker has two copies of this file: one in the script of the pool, and one in the package that the user's module imports. */
function getHooks(): Map<string, ContextHook<unknown>> {
  const shared = globalThis as Record<symbol, Map<string, ContextHook<unknown>> | undefined>;
  return (shared[registryKey] ??= new Map<string, ContextHook<unknown>>());
}

/**
 * Gives the calls and jobs of pools a part of their caller's context, such as the tenant or the ID of a request. Call it at the top level
 * of a file that both your program and its workers load. The cluster stores the value without encryption.
 * @example registerContext('tenant', { capture: () => tenants.getStore(), restore: (tenant, run) => tenants.run(tenant, run) });
 * @throws TypeError if an argument is invalid.
 */
export function registerContext<Value>(name: string, hook: ContextHook<Value>): void {
  const { capture, restore } = Object(hook) as Partial<ContextHook<Value>>;
  if (
    typeof name !== 'string' ||
    !/^[a-z][\w.-]*$/i.test(name) ||
    typeof capture !== 'function' ||
    typeof restore !== 'function'
  )
    throw new TypeError(
      "registerContext needs a name and two functions, as in registerContext('tenant', { capture, restore })",
    );
  getHooks().set(name, hook as ContextHook<unknown>);
}

/** nestjs-cls keeps its `AsyncLocalStorage` in this global property. */
const clsKey = Symbol.for('nestjs-cls:AsyncLocalStorage');
/** nestjs-cls adds these entries to each store by itself. */
const clsOwnKeys = new Set<unknown>(['ID', 'REQ', 'RES', 'CTX'].map((name) => Symbol.for(`nestjs-cls:CLS_${name}`)));

/**
 * Returns the result of `capture`, which must call all hooks.
 * @throws TypeError if the caller has values in nestjs-cls, and no hook looks at them. A worker would read them as undefined.
 */
export function requireClsHook<T>(capture: () => T): T {
  const storage = Reflect.get(globalThis, clsKey) as { getStore(): object | undefined } | undefined;
  const keys = Reflect.ownKeys(storage?.getStore() ?? {}).filter((key) => !clsOwnKeys.has(key));
  if (storage === undefined || keys.length === 0) return capture();
  const getStore = storage.getStore.bind(storage);
  let isRead = false;
  storage.getStore = () => {
    isRead = true;
    return getStore();
  };
  try {
    const captured = capture();
    if (isRead) return captured;
  } finally {
    Reflect.deleteProperty(storage, 'getStore');
  }
  const example = keys.find((key) => typeof key === 'string') ?? 'tenant';
  throw new TypeError(
    `the caller has ${keys.map(String).join(', ')} in nestjs-cls, but a worker would read undefined. In a file that the module of the pool imports too, call ` +
      `registerContext('cls', { capture: () => ({ ${example}: cls.get('${example}') }), restore: (store, run) => cls.runWith(store, run) }), where cls is ClsServiceManager.getClsService()`,
  );
}

/** Returns a copy of the current values, or undefined if there are none. `toJson` returns undefined for a value that it refuses. */
export function captureValues(toJson: (value: unknown) => string | undefined): CapturedContext | undefined {
  let captured: CapturedContext | undefined;
  for (const [name, hook] of getHooks()) {
    const value = hook.capture();
    if (value === undefined) continue;
    const json = toJson(value);
    if (json === undefined)
      throw new TypeError(
        `the context ${name} cannot be sent: capture must return plain JSON of at most 4 KiB. Return only IDs, such as that of the tenant`,
      );
    (captured ??= {})[name] = JSON.parse(json);
  }
  return captured;
}

/** Calls `run` within the captured context. @throws Fail if a hook is missing, or does not call `run`. */
export function restoreContext(captured: CapturedContext | undefined, run: () => unknown): unknown {
  if (captured === undefined) return run();
  return Object.entries(captured).reduceRight(
    (inner, [name, value]) =>
      () =>
        restoreValue(name, value, inner),
    run,
  )();
}

/** The outcome is that of `run`, also if the hook does not return it. */
async function restoreValue(name: string, value: unknown, run: () => unknown): Promise<unknown> {
  const hook = getHooks().get(name);
  if (hook === undefined)
    throw new Fail(
      `the caller has the context ${name}, but the module of the pool cannot restore it. Import the file that calls registerContext('${name}') in that module`,
    );
  let outcome: Promise<unknown> | undefined;
  const start = (): Promise<unknown> => {
    outcome = new Promise((resolve) => resolve(run()));
    outcome.catch(() => undefined);
    return outcome;
  };
  // The items of a job share the value, and one of them could change it.
  await hook.restore(JSON.parse(JSON.stringify(value)), start);
  if (outcome === undefined)
    throw new Fail(`the function restore of the context ${name} must call its second argument`);
  return outcome;
}
