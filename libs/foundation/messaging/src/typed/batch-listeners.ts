import type { Announcement } from '@das/contracts';
import type { Cancel } from '@das/kernel';
import type { Listener } from './announcements.js';

interface Kind {
  readonly byKey: Map<string, Set<Listener<never>>>;
  readonly cancel: Cancel;
}

/** Passes the entries of batches to the listeners of their keys. One subscription serves all listeners of an announcement. */
export class BatchListeners {
  readonly #kinds = new Map<string, Kind>();

  constructor(
    private readonly subscribe: <Body>(announcement: Announcement<Body>, listener: Listener<Body>) => Cancel,
  ) {}

  add<Body>(announcement: Announcement<Body>, key: string, listener: Listener<Body>): Cancel {
    const { byKey, cancel } = this.#kinds.getOrInsertComputed(announcement.name, () => this.#open(announcement));
    const own: Listener<Body> = (body, context) => listener(body, context);
    const listeners = byKey.getOrInsertComputed(key, () => new Set()).add(own);
    return () => {
      if (!listeners.delete(own) || listeners.size > 0) return;
      byKey.delete(key);
      if (byKey.size > 0) return;
      this.#kinds.delete(announcement.name);
      cancel();
    };
  }

  #open<Body>(announcement: Announcement<Body>): Kind {
    const byKey: Kind['byKey'] = new Map();
    const pass: Listener<Body> = (body, context) =>
      byKey.get(announcement.getKey!(body))?.forEach((listener) => listener(body as never, context));
    return { byKey, cancel: this.subscribe(announcement, pass) };
  }
}
