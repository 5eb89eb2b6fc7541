/**
 * Connects a script that has set up OpenTelemetry to the trace of its job (ADR 22). The worker never imports OpenTelemetry itself, so other
 * scripts pay nothing.
 */
import { setTimeout as wait } from 'node:timers/promises';

/** All copies of `@opentelemetry/api` 1.x share the registered providers through this global property. */
const apiKey = Symbol.for('opentelemetry.js.api.1');

/** A part waits for the export for at most 3 s. It waits in steps, so that a pause of the machine uses only one of them. */
const waitStepMs = 100;
const waitStepsMax = 30;

const headerGetter = { get: (headers, name) => headers[name], keys: Object.keys };

export class ScriptTracing {
  #hasFailed = false;

  constructor(state) {
    this.state = state;
  }

  /**
   * Calls `run` with the span of the attempt as the active span, and then exports the spans of the script. A batch processor would keep them
   * for seconds, and the worker can be killed as soon as the part has ended.
   */
  async tracePart(traceparent, run) {
    const done = await runWithParent(traceparent, run);
    const provider = globalThis[apiKey]?.trace?.getDelegate?.();
    if (provider?.forceFlush === undefined || this.#hasFailed) return done;
    const reason = await this.#export(provider);
    if (reason !== undefined) {
      // An unreachable collector would otherwise delay every part.
      this.#hasFailed = true;
      process.stderr.write(
        `the spans of the script were not exported (${reason}), so this worker no longer waits for them; check the address of the collector, and that a sandbox job has --network\n`,
      );
    }
    return done;
  }

  /** Returns the reason if the export has failed. */
  async #export(provider) {
    const exported = flush(provider);
    for (let steps = 0; steps < waitStepsMax; steps += 1) {
      const outcome = await Promise.race([exported, wait(waitStepMs)]);
      if (outcome !== undefined) return outcome.reason;
      // The wait must not count toward the timeout of the last item.
      this.state.advance();
    }
    return 'the export took too long';
  }
}

async function flush(provider) {
  try {
    await provider.forceFlush();
    return { reason: undefined };
  } catch (thrown) {
    return { reason: String(thrown) };
  }
}

function runWithParent(traceparent, run) {
  const { context, propagation } = globalThis[apiKey] ?? {};
  if (!traceparent || context === undefined || propagation === undefined) return run();
  return context.with(propagation.extract(context.active(), { traceparent }, headerGetter), run);
}
