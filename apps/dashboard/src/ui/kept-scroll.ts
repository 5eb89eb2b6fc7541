import { useLayoutEffect, useRef } from 'react';
import type { Route } from '../route.js';

/** The scroll position of the window for each entry of the history (pixels). */
const positions = new Map<number, number>();
/** The events with which the user takes over the scroll position. */
const inputEvents = ['wheel', 'pointerdown', 'keydown'] as const;

/**
 * Scrolls to the top of a new page, and to the earlier position after Back. The browser would try that only before the page has its content.
 * The tabs of a job count as one page.
 */
export function usePageScroll({ entry, path }: Route): void {
  const page = path.slice(0, 2).join('/');
  const before = useRef(page);
  useLayoutEffect(() => {
    window.history.scrollRestoration = 'manual';
    const top = positions.get(entry) ?? (before.current === page ? window.scrollY : 0);
    before.current = page;
    positions.set(entry, top);
    const listening = new AbortController();
    const { signal } = listening;
    const record = (): void => void (window.history.state === entry && positions.set(entry, window.scrollY));
    const finish = (): void => {
      growth.disconnect();
      window.addEventListener('scroll', record, { signal });
    };
    const restore = (): void => {
      window.scrollTo({ top });
      if (window.scrollY >= top - 1) finish();
    };
    const growth = new ResizeObserver(restore);
    growth.observe(document.body);
    for (const name of inputEvents) window.addEventListener(name, finish, { signal, passive: true });
    restore();
    return () => {
      growth.disconnect();
      listening.abort();
    };
  }, [entry, page]);
}
