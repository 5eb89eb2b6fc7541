import { stat } from 'node:fs/promises';
import { api, toHttpRequest } from '@das/contracts';
import { type Endpoint, getLoginFile, readLogin, writeLogin } from '@das/cluster-home';
import type { Clock } from '@das/kernel';
import { type Env, requestHttp } from '@das/platform/basics';
import { CliClient } from './cli-client.js';

/** Time for which only the first node is asked (ms). */
const headStartMs = 250;
/** Limit for finding a node, and again for reading its list (ms). After it, the command uses the addresses that it has. */
const stepMs = 2_000;
/** Age at which the addresses are read again (ms). */
const freshMs = 60_000;
const urlsMax = 64;

/**
 * Puts a node that responds first among the addresses of a login, adds the current nodes, and saves them. So no command waits for a machine
 * that is unavailable. Only nodes with a certificate of the cluster's CA get the token. Returns any other endpoint unchanged.
 */
export async function refreshLogin(endpoint: Endpoint, env: Env, clock: Clock): Promise<Endpoint> {
  const login = endpoint.isLogin && endpoint.ca !== undefined ? await readLogin(env) : undefined;
  const { urls } = endpoint;
  if (login?.urls.join() !== urls.join() || !urls.every((url) => url.startsWith('https:'))) return endpoint;
  const first = urls.length === 1 ? urls[0] : await findResponding(endpoint, clock);
  const ageMs = Math.abs(clock.now() - (await stat(getLoginFile(env))).mtimeMs);
  if (first === undefined || (first === urls[0] && ageMs < freshMs)) return endpoint;
  const client = new CliClient({ ...endpoint, urls: [first] }, clock);
  await client.learn(AbortSignal.timeout(stepMs));
  // Absent nodes stay at the end, because they may be the first to return.
  const current = [...new Set([...client.urls, ...urls])].slice(0, urlsMax);
  // The user may have logged out in the meantime. A folder that is read-only must not stop the command.
  if ((await readLogin(env))?.token === login.token)
    await writeLogin(env, { ...login, urls: current }).catch(() => undefined);
  return { ...endpoint, urls: current };
}

async function findResponding({ urls, ca }: Endpoint, clock: Clock): Promise<string | undefined> {
  const over = new AbortController();
  const timers = [clock.callAfter(stepMs, () => over.abort())];
  const isLate = new Promise<void>((resolve) => timers.push(clock.callAfter(headStartMs, resolve)));
  const { target } = toHttpRequest(api.isLive.http, {});
  const probe = async (url: string, index: number): Promise<string> => {
    if (index > 0) await isLate;
    await (await requestHttp(`${url}${target}`, { ca, signal: over.signal })).text();
    return url;
  };
  const found = await Promise.any(urls.map(probe)).catch(() => undefined);
  for (const cancel of timers) cancel();
  over.abort();
  return found;
}
