/* Runs the calls of a pool in a worker: it decodes the arguments, calls the target, and encodes the outcome. */
import { readFileSync } from 'node:fs';
import { readEnvironment } from '@das/platform/basics';
import { maskSecrets, selectSecrets } from './secrets.js';
import type { Target } from './targets.js';
import { runInTrace } from './tracing.js';
import { type EncodedValue, decodeValue, encodeThrown, encodeValue } from './values.js';
import { type CallItem, type Outcome, loadValue, storeValue } from './wire.js';

/** The members of the workers' module `das` that a pool uses. */
export interface WorkerApi {
  /** The number of the attempt, from 1. */
  readonly attempt: number;
  readonly params: { readonly retries: number };
  readonly Fail: new () => Error;
  /** Runs `load` as part of the worker's start. If it fails, the worker ends after its first call. */
  startUp(load: () => Promise<Target>): Promise<Target>;
  put(bytes: Uint8Array): Promise<string>;
  /** Returns the path of a file with the object. */
  object(digest: string): Promise<string>;
}

/** Returns the function `map` of the script. `load` runs once, before the first call. */
export function createMap(das: WorkerApi, load: () => Promise<Target>): (item: CallItem) => Promise<Outcome> {
  // The module can change its variables, but the client has only these values.
  const secrets = selectSecrets(readEnvironment());
  const loading = das.startUp(load);
  const readObject = async (digest: string) => readFileSync(await das.object(digest));
  const store = (value: EncodedValue) => storeValue(value, (bytes) => das.put(bytes));
  return async (item) => {
    // The cluster's own errors are thrown, so that it tries the call again.
    const encoded = await loadValue(item, readObject);
    let result: EncodedValue;
    let isOfLoad = true;
    try {
      const target = await loading;
      isOfLoad = false;
      const args = decodeValue(encoded) as unknown[];
      result = encodeValue(await runInTrace(item.trace, () => target.call(item.name, args)), 'result');
    } catch (thrown) {
      if (das.attempt <= das.params.retries && !(thrown instanceof das.Fail)) throw thrown;
      const { value, spans } = maskSecrets(encodeThrown(thrown), secrets);
      return { ...(await store(value)), isThrown: true, masked: spans, ...(isOfLoad && { isOfLoad }) };
    }
    return store(result);
  };
}
