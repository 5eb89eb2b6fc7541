import type { Page } from 'playwright-core';

export interface Proxy {
  readonly url: string;
  close(): void;
  /** Accepts connections again, at the same address. */
  reopen(): Promise<void>;
}

export declare function startProxy(target: string, prefix?: string): Promise<Proxy>;
export declare function interrupt(page: Page, proxy: Proxy): Promise<void>;
export declare function readLog(page: Page): Promise<string[]>;
