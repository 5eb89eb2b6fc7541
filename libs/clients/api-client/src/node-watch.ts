import { api, toHttpRequest } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import type { Reply } from './body.js';
import type { HttpInit } from './client.js';

/** If a node sends nothing for this time (ms), the client checks whether it still responds. Event streams send a keep-alive every 2 s. */
export const quietMs = 3_000;
/** If the node does not respond to the check within this time (ms), the other nodes are checked too. */
export const compareAfterMs = 3_000;
/** If a node does not start to respond within this time (ms), the client considers it unavailable, even if it knows no better one. */
export const responseTimeoutMs = 20_000;
/** The same time for a request with a form or with bytes, whose upload counts too (ms). It permits 100 MB on a link of 1 Mbit/s. */
export const uploadTimeoutMs = 900_000;
/** Time in which a process reads what has arrived while it was suspended (ms). */
const catchUpMs = 1_000;

/**
 * Calls `fire` after `ms`, unless the caller receives data and cancels. After a suspension, overdue timers fire before any input is read. So
 * the last second has a timer of its own.
 */
export function callAfterSilence(clock: Pick<Clock, 'callAfter'>, ms: number, fire: () => void): Cancel {
  let cancel = clock.callAfter(ms - catchUpMs, () => {
    cancel = clock.callAfter(catchUpMs, fire);
  });
  return () => cancel();
}

interface Nodes {
  readonly clock: Clock;
  readonly urls: readonly string[];
  request(url: string, init: HttpInit): Promise<Reply>;
}

/**
 * Watches the node at `url` while the caller waits for it. An open connection proves nothing, because a machine without power closes no
 * connection. Calls `onLost` at most once: with true if another node responds and this one does not, and with false if no node responds.
 * The nodes are compared because a short timeout alone would also expire if this machine is busy, or this process was suspended.
 * @param patienceMs The time for which checks may be refused before `onLost(false)`. A proxy can refuse one while it still serves the caller.
 * @returns a function that stops watching the node.
 */
export function watchNode(nodes: Nodes, url: string, onLost: (hasOther: boolean) => void, patienceMs = 0): Cancel {
  let cancel: Cancel;
  let respondedAt = nodes.clock.monotonic();
  const check = async (): Promise<void> => {
    const stop = new AbortController();
    cancel = () => stop.abort();
    const responding = await findResponding(nodes, url, stop.signal);
    if (stop.signal.aborted) return;
    const now = nodes.clock.monotonic();
    if (responding === url) respondedAt = now;
    const isPatient = responding === undefined && now - respondedAt < patienceMs;
    if (responding === url || isPatient) wait();
    else onLost(responding !== undefined);
  };
  const wait = (): void => {
    cancel = nodes.clock.callAfter(quietMs, () => void check());
  };
  wait();
  return () => cancel();
}

/** Returns the node that responds first. The node at `url` is asked before the others. Returns undefined if no node responds. */
async function findResponding(nodes: Nodes, url: string, stop: AbortSignal): Promise<string | undefined> {
  const { clock, urls } = nodes;
  const over = new AbortController();
  const signal = AbortSignal.any([stop, over.signal]);
  const timers = [callAfterSilence(clock, responseTimeoutMs, () => over.abort())];
  const probe = async (node: string): Promise<string> => {
    const { method, target } = toHttpRequest(api.isLive.http, {});
    await (await nodes.request(`${node}${target}`, { method, signal })).text();
    return node;
  };
  const own = probe(url);
  const isLate = new Promise<void>((resolve) => {
    own.catch(() => resolve());
    timers.push(clock.callAfter(compareAfterMs, resolve));
  });
  const others = urls.filter((node) => node !== url).map((node) => isLate.then(() => probe(node)));
  const first = await Promise.any([own, ...others]).catch(() => undefined);
  for (const cancel of timers) cancel();
  over.abort();
  return first;
}

/** Yields the data of a stream. Starts a watch whenever it waits for data, so the time in which the caller processes data does not count. */
export async function* withWatch(
  body: AsyncIterable<Uint8Array>,
  startWatch: () => Cancel,
): AsyncGenerator<Uint8Array, void> {
  let stop = startWatch();
  try {
    for await (const bytes of body) {
      stop();
      yield bytes;
      stop = startWatch();
    }
  } finally {
    stop();
  }
}
