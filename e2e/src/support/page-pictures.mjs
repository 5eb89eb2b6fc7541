// The pictures of the web page in docs/images. `bench/record-page.mjs` records them.

/** Each page has one picture per device. The names of the files end with the keys. */
const devices = {
  '': { viewport: { width: 1_280, height: 800 }, colorScheme: 'light' },
  '-dark': { viewport: { width: 1_280, height: 800 }, colorScheme: 'dark' },
  '-phone': { viewport: { width: 390, height: 844 }, colorScheme: 'dark', deviceScaleFactor: 2 },
};

/** Returns a script that works for `seconds` per item. It needs more time for some items, and fails for one item in `failEvery`. */
const work = (seconds, failEvery = 0) => `import time
def map(answer):
    time.sleep(${seconds} * (2 if 6_000 <= answer < 8_000 else 1))
    if ${failEvery} and answer % ${failEvery} == 7:
        raise ValueError(f"answer {answer} has no truth value")
    return {"answer": answer, "quality": answer % 97 / 97}
`;

/** The page of the first job is shown. */
export const jobs = [
  {
    name: 'score-answers',
    code: { text: work(0.03, 3_000) },
    input: { range: [0, 40_000] },
    tolerate: '1%',
    priority: 200,
  },
  { name: 'fetch-answers', code: { text: work(0.01) }, input: { range: [0, 1_000] } },
  { name: 'geocode', code: { text: work(0.01, 100) }, input: { range: [0, 100] } },
  { name: 'fit-models', code: { text: work(0.1, 10) }, input: { range: [0, 40] }, retryDelayMs: 600_000 },
  { name: 'thumbnails', code: { text: work(0.05) }, input: { range: [0, 9_000] } },
  { name: 'parameter-grid', code: { text: work(0.2) }, input: { range: [0, 2_000] }, priority: 50 },
];

/** `text` appears when the page is complete. `act` uses the page before the picture is taken. */
const listPages = (job) => [
  { name: 'cluster', path: '/', text: 'What changed' },
  { name: 'jobs', path: '/jobs', text: 'Succeeded' },
  { name: 'job', path: `/jobs/${job}`, text: 'items/s' },
  {
    name: 'submit',
    path: '/submit',
    text: 'The script has no syntax errors.',
    act: async (page) => {
      await page.getByLabel('Examples').selectOption('Search a grid of parameters');
      await page.getByText('It defines split, map and gather.').waitFor();
      await page.getByRole('button', { name: 'Try 10 items' }).click();
      await page.getByText(/^10 results in/).waitFor();
      await page.mouse.move(0, 0);
    },
  },
];

/** Signs a browser context in without the form. The context must have a `baseURL`. */
async function startSession(context, token) {
  const { secret } = await (await context.request.post('/v1/session', { data: { token } })).json();
  await context.addInitScript(`localStorage.setItem('das-session /', '${secret}')`);
}

/**
 * Opens the pages `names`, or all pages, on each device. Calls `use` with the page and the name of its picture. `job`: the job whose page is
 * shown.
 */
export async function showPages(browser, { url, token, job, names }, use) {
  for (const { name, path, text, act } of listPages(job).filter((page) => names?.includes(page.name) ?? true))
    for (const [device, options] of Object.entries(devices)) {
      const page = await browser.newPage({ ...options, baseURL: url });
      await startSession(page.context(), token);
      await page.goto(`/#${path}`);
      await page.getByText(text).first().waitFor();
      await act?.(page);
      await use(page, `page-${name}${device}.png`);
      await page.close();
    }
}
