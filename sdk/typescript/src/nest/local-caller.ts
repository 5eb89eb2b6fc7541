import { AsyncLocalStorage } from 'node:async_hooks';
import * as common from '@nestjs/common';
import * as core from '@nestjs/core';
import { unlessAborted } from '@das/platform/basics';
import { CallError } from '../errors.js';
import { type CodeFacts, explainError } from '../hints.js';
import { runAsRepeat } from '../is-repeat.js';
import { encodeBatch } from '../pool/batches.js';
import type { Caller } from '../pool/caller.js';
import { type CapturedContext, restoreContext } from '../pool/contexts.js';
import { isError } from '../pool/error-values.js';
import { captureContext } from '../pool/job-values.js';
import { PoolQuotas } from '../pool/pool-quotas.js';
import { readTraceHeaders, runInTrace } from '../pool/tracing.js';
import { type EncodedValue, decodeThrown, decodeValue, encodeThrown, encodeValue } from '../pool/values.js';
import { explainPauses, readPause } from '../retry.js';
import type { PoolCallOptions, PoolOptions } from '../types.js';
import { describeBackground, guardBackground } from './background.js';
import type { LocalConnection } from './local/local-connection.js';
import type { Limit } from './local/local-quotas.js';
import { describeFailure } from './local/local-replies.js';
import { parseSchedule } from './local/local-schedule.js';
import { LocalWorker, guardIfConfigService } from './local/local-worker.js';
import { inheritOverrides } from './local/overrides.js';
import { ProviderHost } from './provider-host.js';

/** Has the name of the module whose context is starting in this process. */
export const startingModule = new AsyncLocalStorage<string>();

const paused = Symbol('the call has paused its quota');

/**
 * Runs the calls of a pool in this process, for tests. As in a worker, the module has its own application context, and all values are
 * encoded and decoded. So a test notices a value that cannot travel, and a dependency that only the application provides.
 */
export class LocalCaller implements Caller {
  readonly callsMax = 1;
  readonly #closed = new AbortController();

  private constructor(
    private readonly host: ProviderHost,
    private readonly worker: LocalWorker,
    private readonly facts: CodeFacts,
    private readonly connection: LocalConnection,
    readonly poolQuotas: PoolQuotas,
  ) {}

  /** `application` has the modules of the test, whose overrides apply. @throws the errors of the module. */
  static async create(
    module: common.Type,
    options: PoolOptions,
    application: core.ModulesContainer,
    connection: LocalConnection,
    identity: string,
  ): Promise<LocalCaller> {
    const quotas = new PoolQuotas(identity, options);
    const worker = new LocalWorker(options);
    const root = guardBackground(module, core.ModulesContainer, describeBackground(application), (message) =>
      worker.differences.create(message),
    );
    const start = () => core.NestFactory.createApplicationContext(root, { abortOnError: false });
    const context = await worker
      .run(() => startingModule.run(module.name, () => inheritOverrides(application, guardIfConfigService, start)))
      .catch((thrown: unknown) => {
        worker.close();
        throw thrown;
      });
    const host = new ProviderHost({ core, common }, context);
    // Nest has one logger for each process, and here it belongs to the test. So the module's logger is only checked.
    await host.findLogger();
    return new LocalCaller(host, worker, { isSandboxed: options.sandbox }, connection, quotas);
  }

  start(providers: readonly string[]): Promise<boolean> {
    this.host.checkProviders(providers);
    return Promise.resolve(true);
  }

  /** The module has loaded before this object exists. */
  findObstacle(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  watchWorkers(): () => void {
    return () => undefined;
  }

  async call(name: string, args: readonly unknown[], { signal, tenant }: PoolCallOptions): Promise<unknown> {
    signal?.throwIfAborted();
    const encoded = encodeValue(args, 'arguments');
    const context = captureContext();
    const run = () => this.#call(name, decodeValue(encoded, 'arguments') as unknown[], context);
    const { quotas, clock } = this.connection;
    const limits = quotas.register(parseSchedule(this.poolQuotas.describeSession(tenant), clock.now()));
    const outcome = this.#admit(limits, AbortSignal.any([this.#closed.signal, ...(signal ? [signal] : [])]), run).then(
      (result) => decodeValue(encodeValue(result, 'result'), 'result'),
      (thrown: unknown) => {
        if (readPause(thrown) !== undefined) throw new CallError(name, describeFailure(explainPauses(thrown), 0));
        const copy = decodeThrown(encodeThrown(thrown));
        if (isError(copy)) explainError(copy, this.facts);
        throw copy;
      },
    );
    return unlessAborted(signal, outcome, () => signal?.reason as Error);
  }

  /** Calls a method for an item of a job. @throws the error of the method, unchanged. */
  async runItem(name: string, item: EncodedValue, context: CapturedContext | undefined): Promise<EncodedValue> {
    return encodeValue(await this.#call(name, [decodeValue(item, 'item')], context), 'result');
  }

  /** Calls a method for a batch of a job. @throws the error of the method, unchanged; TypeError if its result does not fit. */
  async runBatch(
    name: string,
    items: readonly EncodedValue[],
    context: CapturedContext | undefined,
  ): Promise<Array<EncodedValue | Error>> {
    const returned = await this.#call(name, [items.map((item) => decodeValue(item, 'item'))], context);
    return encodeBatch(returned, items.length, (result) => encodeValue(result, 'result'));
  }

  /** Runs a call when its limits permit it, and again after each pause for which it asks. */
  async #admit(limits: readonly Limit[], signal: AbortSignal, run: () => Promise<unknown>): Promise<unknown> {
    const { quotas } = this.connection;
    for (let pauses = 0; ; pauses++) {
      const result = await quotas.run(limits, signal, () =>
        (pauses > 0 ? runAsRepeat(run) : run()).catch((thrown: unknown) => {
          if (quotas.pause(limits, thrown, pauses)) return paused;
          throw thrown;
        }),
      );
      if (result !== paused) return result;
    }
  }

  #call(name: string, args: readonly unknown[], context: CapturedContext | undefined): Promise<unknown> {
    const trace = readTraceHeaders();
    return this.worker.run(() => runInTrace(trace, () => restoreContext(context, () => this.host.call(name, args))));
  }

  close(): Promise<void> {
    this.#closed.abort(new DOMException('the pool is closed', 'AbortError'));
    return this.host.close().finally(() => this.worker.close());
  }
}
