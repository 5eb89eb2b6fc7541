import { type Cancel, getErrorMessage } from '@das/kernel';
import { type CustomTransportStrategy, type MessageHandler, Server } from '@nestjs/microservices';
import { isObservable, lastValueFrom } from 'rxjs';
import type { BusLog } from '../log.js';
import type { CallContext, ServiceBus } from '../ports/service-bus.js';
import type { BusExtras } from './decorators.js';

/**
 * Connects the controllers of a Nest application to a {@link ServiceBus}. Their handlers are the methods with the decorators
 * `@HandlesRequest` and `@HandlesAnnouncement`. The caller must close the bus.
 */
export class BusStrategy extends Server implements CustomTransportStrategy {
  override readonly transportId = Symbol('das-bus');
  readonly #cancels: Cancel[] = [];

  /** `log` receives the errors of announcement handlers. */
  constructor(
    private readonly bus: ServiceBus,
    private readonly log: BusLog,
  ) {
    super();
  }

  /** Calls `done` when all subscriptions are active. */
  listen(done: (error?: unknown) => void): void {
    const subscribed = [...this.messageHandlers].map(([pattern, handler]) => this.#subscribe(pattern, handler));
    Promise.all(subscribed).then(() => done(), done);
  }

  close(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
  }

  /** Nest requires this method. It does nothing, because this strategy emits no events. Use `onConnection` of the bus instead. */
  on(): void {
    return undefined;
  }

  unwrap<T>(): T {
    return this.bus as T;
  }

  async #subscribe(pattern: string, handler: MessageHandler): Promise<void> {
    const extras = handler.extras as Partial<Record<'operation' | 'announcements', unknown>> | undefined;
    if (!isBusExtras(extras)) {
      throw new TypeError(
        `the handler of ${pattern} lacks its contract: use @HandlesRequest(operation) or @HandlesAnnouncement(announcement)`,
      );
    }
    const call = async (body: unknown, context: CallContext): Promise<unknown> =>
      toPromise(await handler(body, context));
    if ('operation' in extras) {
      this.#cancels.push(await this.bus.handle(extras.operation, call));
      return;
    }
    for (const announcement of extras.announcements.filter(({ subject }) => subject === pattern))
      this.#cancels.push(
        await this.bus.subscribe(announcement, (body, context) => {
          call(body, context).catch((error: unknown) => {
            const message = `${announcement.name}: handler failed: ${getErrorMessage(error)}`;
            this.log.error({ announcement: announcement.name, err: error }, message);
          });
        }),
      );
  }
}

const isBusExtras = (extras: object | undefined): extras is BusExtras =>
  extras !== undefined && ('operation' in extras || 'announcements' in extras);

/** Returns the result of a handler. Nest wraps the result in an Observable if the handler has interceptors. */
async function toPromise(result: unknown): Promise<unknown> {
  return isObservable(result) ? lastValueFrom(result, { defaultValue: undefined }) : result;
}
