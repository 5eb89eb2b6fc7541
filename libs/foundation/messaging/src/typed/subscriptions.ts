import type { Announcement } from '@das/contracts';
import type { Cancel } from '@das/kernel';
import type { AnnouncementFilter, CallContext, ServiceBus } from '../ports/service-bus.js';

/**
 * Subscribes without waiting for the broker, which gets the subscription before any later message of this service. If the bus is closed,
 * nothing arrives. That is no error, because every announcement may be lost.
 */
export function listen<Body>(
  bus: Pick<ServiceBus, 'subscribe'>,
  announcement: Announcement<Body>,
  listener: (body: Body, context: CallContext) => void,
  filter?: AnnouncementFilter,
): Cancel {
  let isOpen = true;
  const subscribed = bus
    .subscribe(announcement, (body, context) => void (isOpen && listener(body, context)), filter)
    .catch(() => undefined);
  return () => {
    isOpen = false;
    void subscribed.then((cancel) => cancel?.());
  };
}

/** Keeps the subscriptions of a key while the key has at least one user. */
export class SharedSubscriptions<Key> {
  readonly #open = new Map<Key, { readonly users: Set<object>; readonly cancels: readonly Cancel[] }>();

  constructor(private readonly subscribe: (key: Key) => readonly Cancel[]) {}

  /** Adds a user, and returns the function that removes it. */
  use(key: Key): Cancel {
    const open = this.#open.get(key) ?? { users: new Set<object>(), cancels: this.subscribe(key) };
    const user = {};
    this.#open.set(key, open);
    open.users.add(user);
    return () => {
      if (!open.users.delete(user) || open.users.size > 0) return;
      this.#open.delete(key);
      for (const cancel of open.cancels) cancel();
    };
  }
}
