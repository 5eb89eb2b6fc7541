import { useSyncExternalStore } from 'react';

/** Below this width, the rows of a list have two lines. */
const phone = window.matchMedia('(max-width: 640px)');

const subscribe = (listener: () => void): (() => void) => {
  phone.addEventListener('change', listener);
  return () => phone.removeEventListener('change', listener);
};
export const useIsPhone = (): boolean => useSyncExternalStore(subscribe, () => phone.matches);
