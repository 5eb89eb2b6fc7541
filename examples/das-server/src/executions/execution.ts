import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { performance } from 'node:perf_hooks';
import { setImmediate as yieldTurn, setTimeout as sleep } from 'node:timers/promises';
import type { AtomSource } from '../core/atom-table.js';
import { dropLargeBundles } from '../core/bundles.js';
import { parseQuery } from '../core/query.js';
import { type Answer, chooseLimits, search } from '../core/search.js';
import { formatAnswer, type Outcome, parseParameters, type QueryParameters } from './messages.js';
import type { ServerSettings } from './settings.js';

/**
 * One run of a query. It only counts the answers, and repeats the search for each reader of its stream. The atoms and their order stay
 * the same, so it can replay the stream without keeping any answer in memory.
 */
export class Execution {
  readonly id = `exec-${randomBytes(16).toString('hex')}`;
  readonly #cancellation = new AbortController();
  readonly #ended: Promise<void>;
  /** Resolves when the answers are counted, or the execution has ended. */
  readonly #searched = Promise.withResolvers<void>();
  #source: AtomSource | undefined;
  #total: number | undefined;
  #outcome: Outcome | undefined;
  #parameters: QueryParameters | undefined;

  constructor(
    private readonly settings: ServerSettings,
    params: unknown,
  ) {
    this.#ended = this.#run(params).finally(this.#searched.resolve);
  }

  get isRunning(): boolean {
    return this.#outcome === undefined;
  }

  cancel(): void {
    this.#cancellation.abort();
  }

  /** Returns the reply to a request for the status. */
  describe(): object {
    const outcome = this.#outcome;
    const empty = { execution_id: this.id, duration_ms: 0, received_count: 0, total_items: 0 };
    if (outcome?.status === 'completed')
      return { ...empty, ...outcome, received_count: this.#parameters?.count_flag ? 1 : outcome.total_items };
    if (outcome?.status === 'error') return { ...empty, status: 'error', error_message: outcome.message };
    return { ...empty, status: outcome?.status ?? 'running' };
  }

  /** Yields all messages of the stream from its start. `signal` stops the search if the reader has left. */
  async *readMessages(signal: AbortSignal): AsyncGenerator<object> {
    const wrap = (command: string, params?: object) => ({ command, params: { execution_id: this.id, ...params } });
    yield wrap('execution_status', { status: 'running' });
    await this.#searched.promise;
    let seq = 0;
    let count = 0;
    for await (const answers of this.#readChunks(signal)) {
      seq += 1;
      count += answers.length;
      yield wrap('query_answers', { answers, received_count: count, seq });
    }
    await this.#ended;
    yield wrap('execution_status', this.#outcome);
  }

  async #run(params: unknown): Promise<void> {
    const { signal } = this.#cancellation;
    const { latencyMs, engineLostAfter = Infinity } = this.settings;
    const startedMs = performance.now();
    try {
      this.#parameters = parseParameters(params);
      await (latencyMs === Infinity ? once(signal, 'abort') : sleep(latencyMs, undefined, { signal }));
      signal.throwIfAborted();
      let count = 0;
      for await (const chunk of this.#search(this.#parameters, signal)) count += chunk.length;
      this.#total = count;
      if (!this.#parameters.count_flag && count > engineLostAfter) {
        this.#searched.resolve();
        await once(signal, 'abort');
        signal.throwIfAborted();
      }
      const durationMs = Math.round(performance.now() - startedMs);
      this.#outcome = { status: 'completed', duration_ms: durationMs, total_items: count };
    } catch (error) {
      this.#outcome = signal.aborted ? { status: 'aborted' } : { status: 'error', message: (error as Error).message };
    }
  }

  async *#readChunks(signal: AbortSignal): AsyncGenerator<unknown[]> {
    const parameters = this.#parameters;
    if (this.#total === undefined || parameters === undefined) return;
    if (parameters.count_flag) {
      yield [String(this.#total)];
      return;
    }
    const { bundlePauseMs = 0, engineLostAfter = Infinity } = this.settings;
    let sent = 0;
    for await (const chunk of this.#search(parameters, signal)) {
      if (sent >= engineLostAfter) return;
      const answers = chunk.slice(0, engineLostAfter - sent);
      yield answers.map((answer) => formatAnswer(answer, parameters.populate_metta_mapping));
      sent += answers.length;
      if (bundlePauseMs > 0 && sent % parameters.max_bundle_size === 0)
        await sleep(bundlePauseMs, undefined, { signal });
    }
  }

  async *#search(parameters: QueryParameters, signal: AbortSignal): AsyncGenerator<Answer[]> {
    const query = parseQuery(parameters.query.tokens.join(' '));
    const { bundleBytesMax } = this.settings;
    const table = (this.#source ??= this.settings.table.createSnapshot());
    const found = search(table, query, chooseLimits(table), parameters.max_answers || Infinity);
    const limits = { answers: parameters.max_bundle_size, bytesMax: bundleBytesMax };
    // A count travels as one number, so it includes the answers that would be lost.
    for (const chunk of parameters.count_flag ? found : dropLargeBundles(found, limits)) {
      if (chunk.length > 0) yield chunk;
      await yieldTurn(undefined, { signal });
    }
  }
}
