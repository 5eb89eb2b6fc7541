/* Imitates the limits of a worker in the process of a test, so that the test fails where production would. */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import { constants } from 'node:fs';
import { tmpdir } from 'node:os';
import { sep } from 'node:path';
import { isBasicVariable } from '@das/local-workspaces';
import { readProcessContext } from '../../node/process-context.js';
import { listWithheld, selectVariables } from '../../node/sent-variables.js';
import { Differences } from '../../pool/guards/differences.js';
import { guardFileFunction, isWithin, toPath } from '../../pool/guards/files.js';
import { explainWithheld, guardConfigService, isNeededByReader } from '../../pool/guards/variables.js';
import type { PoolOptions } from '../../types.js';

/** This file is loaded before any request, so the resource has the context of none. */
const outside = new AsyncResource('DAS_LOCAL_WORKER');
const running = new AsyncLocalStorage<LocalWorker>();
const guarded = new WeakSet<object>();
const sandboxed = new Set<LocalWorker>();
let writeGuards: ReadonlyArray<() => void> = [];

export class LocalWorker {
  readonly differences = new Differences();
  readonly #withheld: ReadonlySet<string>;
  readonly #probed: readonly string[];
  /** The variables that the option `env` sets or withholds. */
  readonly #given: ReadonlyMap<string, string | undefined>;
  readonly #folder: string;

  constructor(private readonly options: PoolOptions) {
    const { env, sandbox } = options;
    const processContext = readProcessContext();
    const named =
      typeof env === 'object' && !Array.isArray(env) ? Object.keys(env).filter((name) => !isBasicVariable(name)) : [];
    const { values } = selectVariables(env, processContext);
    this.#given = new Map([...named.map((name) => [name, undefined] as const), ...Object.entries(values)]);
    const isLimited = env !== undefined || sandbox === true;
    const { withheld, probed = [] } = isLimited ? listWithheld(options, processContext) : {};
    this.#withheld = new Set(withheld);
    this.#probed = probed;
    this.#folder = processContext.folder;
    if (isLimited) guardEnvironment();
    if (sandbox === true && sandboxed.add(this).size === 1) writeGuards = guardWrites();
  }

  /** All test files of a Jest process share `node:fs`, so a guard that stayed would keep its file in memory. */
  close(): void {
    if (sandboxed.delete(this) && sandboxed.size === 0) for (const undo of writeGuards) undo();
  }

  /** Calls `run` without the asynchronous context of its caller. */
  run<T>(run: () => T): Promise<Awaited<T>> {
    const watch = () => running.run(this, () => this.differences.watch(run));
    // `enterWith` changes the current resource, so each call needs its own.
    return outside.runInAsyncScope(() => new AsyncResource('DAS_LOCAL_CALL').runInAsyncScope(watch));
  }

  /** @throws Fail if the option `env` omits the variable. */
  checkVariable(name: string): void {
    if (this.#withheld.has(name)) throw this.differences.create(explainWithheld(name));
  }

  /** A copy of the environment must lack what a worker lacks, or its creation would count as a read of each variable. */
  lacksVariable(name: string): boolean {
    return this.#withheld.has(name) || (this.#given.has(name) && this.#given.get(name) === undefined);
  }

  /** `trap` is the function that the reader has called. */
  readVariable(name: string, value: unknown, trap: (...args: never) => unknown): unknown {
    if (this.#withheld.has(name) && isNeededByReader(trap, this.#probed.includes(name))) this.checkVariable(name);
    return this.#given.has(name) ? this.#given.get(name) : value;
  }

  /** Returns whether a sandbox could not write to this absolute path. Test runners keep their caches among the packages. */
  isReadOnly(path: string): boolean {
    const { sandbox, write = [] } = this.options;
    if (sandbox !== true || !isWithin(this.#folder, path) || path.includes(`${sep}node_modules${sep}`)) return false;
    const temporary = isWithin(tmpdir(), this.#folder) ? [] : [tmpdir()];
    return ![...write, ...temporary].some((folder) => isWithin(folder, path));
  }
}

/** Checks the reads of a `ConfigService`, if this is its class. */
export function guardIfConfigService(type: unknown): void {
  if (typeof type !== 'function' || type.name !== 'ConfigService' || guarded.has(type)) return;
  const prototype = type.prototype as { get(): unknown; getOrThrow?: unknown };
  if (typeof prototype.getOrThrow !== 'function') return;
  guarded.add(type);
  guardConfigService({ ConfigService: { prototype } }, (name) => running.getStore()?.checkVariable(name));
}

/* oxlint-disable no-restricted-properties -- The guard needs the object itself. */
function guardEnvironment(): void {
  if (guarded.has(process.env)) return;
  function read(trap: typeof get, target: object, name: string | symbol): unknown {
    const value: unknown = Reflect.get(target, name);
    const worker = running.getStore();
    return worker && typeof name === 'string' ? worker.readVariable(name, value, trap) : value;
  }
  const get = (target: object, name: string | symbol): unknown => read(get, target, name);
  const has = (target: object, name: string | symbol): boolean => read(has, target, name) !== undefined;
  // With the proxy as the receiver, Node.js would refuse the assignment.
  process.env = new Proxy<NodeJS.ProcessEnv>(process.env, {
    get,
    has,
    ownKeys: (target) => Object.keys(target).filter((name) => running.getStore()?.lacksVariable(name) !== true),
    set: (target, name, value) => Reflect.set(target, name, value),
  });
  guarded.add(process.env);
}

const opensForWriting = (flags: unknown): boolean =>
  typeof flags === 'number'
    ? (flags & (constants.O_WRONLY | constants.O_RDWR)) !== 0
    : typeof flags === 'string' && /[wa+]/.test(flags);

function guardWrites(): Array<() => void> {
  const targets = { writeFile: 0, appendFile: 0, mkdir: 0, open: 0, rm: 0, unlink: 0, copyFile: 1, rename: 1 };
  return Object.entries(targets).map(([name, at]) =>
    guardFileFunction(name, (args) => {
      const worker = running.getStore();
      const path = worker && (name !== 'open' || opensForWriting(args[1])) ? toPath(args[at]) : undefined;
      if (path === undefined || worker?.isReadOnly(path) !== true) return undefined;
      return Object.assign(new Error(`EROFS: read-only file system, ${name} '${path}'`), { code: 'EROFS', path });
    }),
  );
}
