import { tryOr } from '@das/kernel';
import { useEffect, useSyncExternalStore } from 'react';

/**
 * The address of a page within the dashboard. It is the part of the URL after `#`. Browsers do not send this part to the server, so a proxy
 * needs no rules for it.
 */
export interface Route {
  /** The parts of the path, for example `['jobs', 'j-1', 'logs']`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
  /** Identifies the entry in the history of the tab. It is the same when the user returns with Back. */
  readonly entry: number;
}

/** Splits an address at its first `?`. The query can contain more of them. */
const splitHash = (hash: string): string[] => hash.replace(/^#/, '').split(/\?(.*)/s);

/** Parses the address of a page, for example `#/jobs?state=failed`. */
export function parseRoute(hash: string): Omit<Route, 'entry'> {
  const [path = '', query = ''] = splitHash(hash);
  return { path: path.split('/').filter(Boolean).map(decode), query: new URLSearchParams(query) };
}

function decode(text: string): string {
  return tryOr(() => decodeURIComponent(text), text);
}

const subscribe = (listener: () => void): (() => void) => {
  window.addEventListener('hashchange', listener);
  return () => window.removeEventListener('hashchange', listener);
};

function readEntry(): number {
  if (typeof window.history.state !== 'number') window.history.replaceState(Math.random(), '');
  return window.history.state as number;
}

/** Returns the current address. Components keep no copy of its values, so that Back and pasted links always apply. */
export const useRoute = (): Route => ({
  ...parseRoute(useSyncExternalStore(subscribe, () => window.location.hash)),
  entry: useSyncExternalStore(subscribe, readEntry),
});

/** Changes the query of the current page without a new entry in the history. Empty values are removed. */
export function replaceQuery(changes: Readonly<Record<string, string>>): void {
  const [path = ''] = splitHash(window.location.hash);
  const { query } = parseRoute(window.location.hash);
  for (const [name, value] of Object.entries(changes)) {
    if (value === '') query.delete(name);
    else query.set(name, value);
  }
  const text = query.toString().replaceAll('%2C', ',');
  window.history.replaceState(window.history.state, '', `#${path || '/'}${text === '' ? '' : `?${text}`}`);
  window.dispatchEvent(new HashChangeEvent('hashchange'));
}

/** Sets the title of the browser's tab. */
export function useTitle(title: string): void {
  useEffect(() => {
    document.title = title;
  }, [title]);
}
