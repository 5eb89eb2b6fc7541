/** One thing that a machine starts and stops, such as a server or a watch. */
export interface Component {
  /** Resolves when the component runs. `signal` aborts as soon as the machine stops. The start can then give up with any error. */
  start?(signal: AbortSignal): unknown;
  /** Is called once if `start` was called, also if that call has failed or is still pending. */
  stop?(): unknown;
}

/** Starts components in order, and stops them in reverse order. So each one can rely on those before it while it runs. */
export class Lifecycle {
  readonly #begun: Component[] = [];
  readonly #stopped = new AbortController();
  #stopping: Promise<void> | undefined;

  /** Resolves early after {@link stop}. @throws the error of a component. The caller must then call {@link stop}. */
  async start(components: readonly Component[]): Promise<void> {
    const { signal } = this.#stopped;
    for (const component of components) {
      if (signal.aborted) return;
      this.#begun.push(component);
      try {
        await component.start?.(signal);
      } catch (thrown) {
        if (!signal.aborted) throw thrown;
      }
    }
  }

  /**
   * Aborts a pending start, but does not wait for it. Can be called more than once.
   * @throws the first error of a component. The other components have then stopped too.
   */
  stop(): Promise<void> {
    this.#stopped.abort();
    return (this.#stopping ??= this.#stopAll());
  }

  async #stopAll(): Promise<void> {
    const errors: unknown[] = [];
    for (const component of this.#begun.toReversed()) {
      try {
        await component.stop?.();
      } catch (thrown) {
        errors.push(thrown);
      }
    }
    if (errors.length > 0) throw errors[0];
  }
}

/** A component for something that can be closed only when it is open. Its `stop` waits for the start. */
export class Resource<T> implements Component {
  /** Undefined until the start has succeeded. */
  value: T | undefined;
  #opening: Promise<void> | undefined;

  constructor(
    private readonly open: (signal: AbortSignal) => T | Promise<T>,
    private readonly close: (value: T) => unknown,
  ) {}

  start(signal: AbortSignal): Promise<void> {
    return (this.#opening ??= (async () => {
      this.value = await this.open(signal);
    })());
  }

  async stop(): Promise<void> {
    await Promise.allSettled([this.#opening]);
    if (this.value !== undefined) await this.close(this.value);
  }
}

/** Lets a slow component start at the same time as the next ones. A component that needs it waits for {@link started}. */
export class BackgroundStart implements Component {
  /** The start of the component. Undefined until it has begun. */
  started: Promise<void> | undefined;

  constructor(private readonly component: Component) {}

  start(signal: AbortSignal): void {
    this.started = Promise.resolve(this.component.start?.(signal)).then(() => undefined);
    // If another component fails first, none waits for this start.
    this.started.catch(() => undefined);
  }

  stop(): unknown {
    return this.component.stop?.();
  }
}
