/**
 * Passes the active span of a caller to the code that it runs on the cluster. This package does not depend on OpenTelemetry: all copies of
 * `@opentelemetry/api` 1.x share what a program has registered through one global property.
 */

/** The headers of W3C Trace Context, such as `traceparent`. */
export type TraceHeaders = Record<string, string>;

/** The parts of `ContextManager` and `TextMapPropagator` that this file uses. */
interface Registered {
  readonly context?: { active(): unknown; with<T>(context: unknown, run: () => T): T };
  readonly propagation?: {
    inject(context: unknown, headers: TraceHeaders, setter: object): void;
    extract(context: unknown, headers: TraceHeaders, getter: object): unknown;
  };
}

const apiKey = Symbol.for('opentelemetry.js.api.1');
const findRegistered = (): Registered => (Reflect.get(globalThis, apiKey) ?? {}) as Registered;

const accessors = {
  set: (headers: TraceHeaders, name: string, value: string) => (headers[name] = value),
  get: (headers: TraceHeaders, name: string) => headers[name],
  keys: Object.keys,
};

/** Returns the header for the active span, or undefined if no span is active. Baggage is omitted, because it can be private. */
export function readTraceHeaders(): TraceHeaders | undefined {
  const { context, propagation } = findRegistered();
  if (context === undefined) return undefined;
  const headers: TraceHeaders = {};
  propagation?.inject(context.active(), headers, accessors);
  const { traceparent } = headers;
  return traceparent === undefined ? undefined : { traceparent };
}

/** Calls `run` so that its spans become children of the span in `headers`. */
export function runInTrace<T>(headers: TraceHeaders | undefined, run: () => T): T {
  const { context, propagation } = findRegistered();
  if (headers === undefined || context === undefined || propagation === undefined) return run();
  return context.with(propagation.extract(context.active(), headers, accessors), run);
}
