import axe from 'axe-core';
import {
  type Browser,
  type BrowserContextOptions,
  type Locator,
  type Page,
  type Route,
  chromium,
} from 'playwright-core';
import { findProgram } from '@das/platform/basics';
import { needs } from '@das/testing/run';

/** These options prevent Chromium from connecting to hosts of its vendor. */
const args = ['--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync'];

/** Starts Chromium before the tests of a file or `describe`, and stops it after them. Returns a function that returns the browser. */
export function browserForTests(): () => Browser {
  needs('chromium');
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: findProgram('chromium'), args });
  });
  afterAll(() => browser?.close());
  return () => browser;
}

/** Time for which a step waits for an element (ms). The default of Playwright is too short for a busy machine. */
const stepMs = 90_000;

/** Opens a tab with its own cookies and storage. */
export async function openPage(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  const context = await browser.newContext(options);
  context.setDefaultTimeout(stepMs);
  return context.newPage();
}

/** Replaces the text in the editor of the page Submit. */
export async function typeScript(page: Page, text: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Script', exact: true }).click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText(text);
}

/** Signs in with the token of the cluster. */
export async function signIn(page: Page, token: string): Promise<void> {
  await page.getByLabel('Your token').fill(token);
  await page.keyboard.press('Enter');
  await page.getByRole('navigation', { name: 'Pages' }).waitFor();
}

/** Maximum number of elements that the Tab key passes before it reaches the wanted one. */
const tabsMax = 200;

/** Moves the focus to an element with the Tab key alone. */
export async function tabTo(target: Locator): Promise<void> {
  await target.waitFor();
  const focused = target.and(target.page().locator(':focus'));
  for (let tabs = 0; tabs < tabsMax; tabs += 1) {
    if ((await focused.count()) > 0) return;
    await target.page().keyboard.press('Tab');
  }
  throw new Error(`The Tab key does not reach ${target.toString()}`);
}

/** Uses a button or a link with the keyboard alone. */
export async function activate(page: Page, name: string): Promise<void> {
  await tabTo(page.getByRole('button', { name, exact: true }).or(page.getByRole('link', { name, exact: true })));
  await page.keyboard.press('Enter');
}

const rules = ['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa', 'best-practice'];

/** The path of a page, and a text that appears when the page is complete. */
export type Shown = readonly [path: string, text: string | RegExp];

const views = [
  { colorScheme: 'light', width: 1_440 },
  { colorScheme: 'dark', width: 360 },
] as const;

/** Opens each page and checks it with {@link checkState}. Returns all problems that were found. */
export async function findViolations(page: Page, url: string, pages: readonly Shown[]): Promise<string[]> {
  const found: string[] = [];
  for (const [path, text] of pages) {
    await page.goto(`${url}/#${path}`);
    await page.getByText(text).first().waitFor();
    found.push(...(await checkState(page, path)));
  }
  return found;
}

/**
 * Shows the current state of a page in a wide, light window and in a narrow, dark one. Returns the violations of the accessibility rules,
 * and the views that can be scrolled horizontally. `page` must be created with `bypassCSP`. Otherwise, the content security policy of the
 * web page blocks axe, the script that checks the rules.
 */
export async function checkState(page: Page, name: string): Promise<string[]> {
  const found: string[] = [];
  await page.evaluate(axe.source);
  for (const { colorScheme, width } of views) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    // A click can scroll the page. The bar at the top then covers a part of a button, which axe reports as too small.
    await page.evaluate('scrollTo(0, 0)');
    const results = await page.evaluate<axe.AxeResults>(`axe.run({ runOnly: ${JSON.stringify(rules)} })`);
    const view = `${name} ${colorScheme} ${width}`;
    found.push(...results.violations.map(({ id, nodes }) => `${view}: ${id} ${nodes[0]?.html}`));
    const sideways = await page.evaluate('document.documentElement.scrollWidth - innerWidth');
    if (sideways !== 0) found.push(`${view}: scrolls sideways by ${String(sideways)} pixels`);
  }
  await page.setViewportSize({ width: 1_440, height: 900 });
  return found;
}

/** Lets the next submission reach the node, and cuts the connection before the page gets the response. */
export async function loseNextResponse(page: Page, url: RegExp): Promise<void> {
  const lose = async (route: Route): Promise<void> => {
    await route.fetch();
    await route.abort('connectionreset');
  };
  await page.route(url, lose, { times: 1 });
}

/** Returns the text in the editor of the page Submit. */
export const readScript = (page: Page): Promise<string> =>
  page.getByRole('textbox', { name: 'Script', exact: true }).innerText();
