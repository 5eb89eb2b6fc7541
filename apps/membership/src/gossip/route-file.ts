import { readFile } from 'node:fs/promises';
import { type Member, memberSchema } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';

const readEveryMs = 1_000;

/** Reports the route that the relay of this machine writes into a file, now and then repeatedly. Skips a missing or damaged file. */
export function watchRouteFile(file: string, clock: Clock, onRoute: (route: Member['route']) => void): Cancel {
  const read = (): void =>
    void readFile(file, 'utf8')
      .then((text) => onRoute(memberSchema.shape.route.parse(JSON.parse(text))))
      .catch(() => undefined);
  read();
  return clock.callEvery(readEveryMs, read);
}
