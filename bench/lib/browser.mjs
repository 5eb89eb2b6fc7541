import process from 'node:process';
import { chromium } from 'playwright-core';
import { findProgram } from '../../libs/foundation/platform/dist/basics.js';

/** Starts Chromium, and closes it at Ctrl-C. The handler of Playwright would exit before the benchmark has removed its folder. */
export async function launchBrowser() {
  const browser = await chromium.launch({ executablePath: findProgram('chromium') ?? 'chromium', handleSIGINT: false });
  process.once('SIGINT', () => void browser.close());
  return browser;
}
