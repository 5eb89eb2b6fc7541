/**
 * Records where the script starts to wait. V8 cannot tell where a suspended async function is, and hooks for all promises would slow down
 * every script. So only calls are recorded that take a millisecond anyway.
 */
import { createRequire } from 'node:module';

/** Libraries start timers of their own after the call of the script. */
const waitsPerItem = 8;
const itemsMax = 2_000;

/** Starts to record. Returns a function that lists the last waits of an item as errors, the newest last. */
export function watchWaits(state) {
  const waits = new Map();
  const apply = (target, self, args) => {
    const item = state.findActiveItem();
    if (state.overlap === undefined && !waits.has(item)) waits.clear();
    waits.set(item, [...(waits.get(item) ?? []).slice(1 - waitsPerItem), new Error()]);
    if (waits.size > itemsMax) forgetEnded(waits, state.overlap?.listRunning() ?? []);
    return Reflect.apply(target, self, args);
  };
  // An import would copy the functions of the module before they are replaced.
  const timers = createRequire('/')('node:timers/promises');
  for (const [owner, name] of [
    [globalThis, 'setTimeout'],
    [globalThis, 'fetch'],
    [timers, 'setTimeout'],
  ])
    owner[name] = new Proxy(owner[name], { apply });
  return (item) => waits.get(item) ?? [];
}

function forgetEnded(waits, running) {
  const numbers = new Set(running.map(({ number }) => number));
  for (const item of waits.keys()) if (!numbers.has(item)) waits.delete(item);
}
