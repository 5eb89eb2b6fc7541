/** One thing that a machine starts and stops, such as a server or a watch. */
export interface Component {
  /** Resolves when the next component can start. */
  start?(): unknown;
  /** Is called once if `start` was called, also if that call has failed or is still pending. */
  stop?(): unknown;
}

/** Starts components in order, and stops them in reverse order. So each one can rely on those before it while it runs. */
export class Lifecycle {
  readonly #begun: Component[] = [];
  #stopping: Promise<void> | undefined;

  /** Resolves early after {@link stop}. @throws the error of a component. The caller must then call {@link stop}. */
  async start(components: readonly Component[]): Promise<void> {
    for (const component of components) {
      if (this.#stopping !== undefined) return;
      this.#begun.push(component);
      await component.start?.();
    }
  }

  /** Does not wait for a pending start, which may never end. Can be called more than once. */
  stop(): Promise<void> {
    return (this.#stopping ??= this.#stopAll());
  }

  async #stopAll(): Promise<void> {
    for (const component of this.#begun.toReversed()) await component.stop?.();
  }
}

/** A component for something that cannot be stopped while it starts. Its `stop` waits for the start. */
export class Resource<T> implements Component {
  /** Undefined until the start has succeeded. */
  value: T | undefined;
  #opening: Promise<void> | undefined;

  constructor(
    private readonly open: () => T | Promise<T>,
    private readonly close: (value: T) => unknown,
  ) {}

  start(): Promise<void> {
    return (this.#opening ??= (async () => void (this.value = await this.open()))());
  }

  async stop(): Promise<void> {
    await Promise.allSettled([this.#opening]);
    if (this.value !== undefined) await this.close(this.value);
  }
}
