import { setTimeout as pause } from 'node:timers/promises';

const everyMs = 100;

/** Sends requests to a URL repeatedly. Returns a function that stops this, and rejects if a request has failed. */
export function watchHealth(url: string): () => Promise<void> {
  let isStopped = false;
  const watch = async (): Promise<void> => {
    while (!isStopped) {
      const response = await fetch(url);
      await response.text();
      if (!response.ok) throw new Error(`${url} responded with ${response.status}`);
      await pause(everyMs);
    }
  };
  const watching = watch();
  return () => {
    isStopped = true;
    return watching;
  };
}
