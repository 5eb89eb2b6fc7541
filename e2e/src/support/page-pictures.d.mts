import type { Browser, BrowserContext, Page } from 'playwright-core';

export declare const jobs: readonly object[];

export interface Shown {
  readonly url: string;
  readonly token: string;
  readonly job: string;
  readonly names?: readonly string[];
}
export declare function startSession(context: BrowserContext, token: string): Promise<void>;
export declare function showPages(
  browser: Browser,
  shown: Shown,
  use: (page: Page, file: string) => Promise<void>,
): Promise<void>;
export declare function comparePicture(page: Page, recorded: Buffer): Promise<number>;
