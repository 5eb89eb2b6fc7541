export interface JaegerTrace {
  readonly traceID: string;
  readonly warnings: readonly string[] | null;
  readonly spans: readonly {
    readonly spanID: string;
    readonly operationName: string;
    /** In microseconds. */
    readonly duration: number;
    readonly references: readonly { readonly spanID: string }[];
    readonly tags: readonly { readonly key: string; readonly value: unknown }[];
    readonly logs: readonly unknown[];
    readonly warnings: readonly string[] | null;
  }[];
}

export interface Jaeger {
  readonly url: string;
  readonly env: Readonly<Record<string, string>>;
  /** Returns the list that the query API has at this path below `/api/`. */
  query<T>(path: string): Promise<T[]>;
  stop(): Promise<void>;
}
export declare function startJaeger(program: string, findFreePort: () => Promise<number>): Promise<Jaeger>;

export declare const sweep: { readonly code: { readonly filename: string; readonly text: string } };
