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
}

/** Parses the address of a page, for example `#/jobs?state=failed`. */
export function parseRoute(hash: string): Route {
  const [path = '', query = ''] = hash.replace(/^#/, '').split('?');
  return { path: path.split('/').filter(Boolean).map(decode), query: new URLSearchParams(query) };
}

function decode(text: string): string {
  return tryOr(() => decodeURIComponent(text), text);
}

const subscribe = (listener: () => void): (() => void) => {
  window.addEventListener('hashchange', listener);
  return () => window.removeEventListener('hashchange', listener);
};

export const useRoute = (): Route => parseRoute(useSyncExternalStore(subscribe, () => window.location.hash));

/** Changes the query of the current page without a new entry in the history. Empty values are removed. */
export function replaceQuery(changes: Readonly<Record<string, string>>): void {
  const { path, query } = parseRoute(window.location.hash);
  for (const [name, value] of Object.entries(changes)) {
    if (value === '') query.delete(name);
    else query.set(name, value);
  }
  const text = query.toString().replaceAll('%2C', ',');
  window.history.replaceState(null, '', `#/${path.join('/')}${text === '' ? '' : `?${text}`}`);
  window.dispatchEvent(new HashChangeEvent('hashchange'));
}

/** Sets the title of the browser's tab. */
export function useTitle(title: string): void {
  useEffect(() => {
    document.title = title;
  }, [title]);
}
