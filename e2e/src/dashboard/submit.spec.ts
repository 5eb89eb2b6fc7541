// @tier release
import { readFile } from 'node:fs/promises';
import { api } from '@das/contracts';
import type { Page } from 'playwright-core';
import {
  activate,
  browserForTests,
  checkState,
  findViolations,
  openPage,
  signIn,
  tabTo,
  typeScript,
} from '../support/browser.js';
import { clusterForTests, script, until } from '../support/harness.js';
import { type Proxy, interrupt, readLog, startProxy } from '../support/page-probe.mjs';

const chatty = 'import time\ndef map(n):\n    print("line", n)\n    time.sleep(0.03)\n';
const broken = 'def map(n):\n    if n == 4: raise ValueError("no four")\n    return n\n';
const writer = `import base64, os
def map(n):
    run = '<script>document.title = "ran"</script>'
    os.mkdir("d")
    open("a.gif", "wb").write(base64.b64decode("R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7"))
    open("b.svg", "w").write(f'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">{run}</svg>')
    open("c.html", "w").write(run)
    open("d/%2e #?é.txt", "w").write(str(n))
`;

describe('the web page below a path of a proxy', () => {
  const getBrowser = browserForTests();
  const running = clusterForTests({ nodes: 2 });
  let page: Page;
  let proxy: Proxy;
  beforeAll(async () => {
    proxy = await startProxy(running.node(1).url, '/any/prefix');
    page = await openPage(getBrowser(), { bypassCSP: true });
    await page.goto(`${proxy.url}/`);
    await signIn(page, running.cluster.token);
  });
  afterAll(() => proxy?.close());

  const type = (text: string): Promise<void> => typeScript(page, text);

  it('shows the output of a sample while the sample runs, and stops the sample', async () => {
    await page.getByRole('link', { name: 'Submit a job' }).click();
    await type(
      'import time\ndef map(n):\n    print("first", flush=True)\n    time.sleep(4)\n    print("second", flush=True)\n    time.sleep(60)\n',
    );
    await page.getByRole('button', { name: 'Try 10 items' }).click();
    const sample = page.getByRole('region', { name: 'Sample' });
    await sample.getByText('second').first().waitFor();
    await sample.getByRole('button', { name: 'Stop' }).click();
    await sample.getByText('It was stopped.').waitFor();
  });

  it('runs the failed items of a job again with a corrected script, with the keyboard alone', async () => {
    const body = { name: 'score', code: script(broken), input: { range: [0, 8] }, retries: 0, timeoutMs: 90_000 };
    const { id } = await running.node(1).submit(body);
    await running.waitForEnd(id);
    await page.goto(`${proxy.url}/#/jobs/${id}`);
    await activate(page, 'Fix and retry');
    await activate(page, 'Replace them');
    await page.getByRole('heading', { name: 'Change score' }).waitFor();
    expect(await page.getByRole('textbox', { name: /^--set progress-timeout/ }).inputValue()).toBe('90s');
    await activate(page, 'Try 10 items');
    await page.getByText('ValueError: no four').first().waitFor();
    await tabTo(page.getByRole('textbox', { name: 'Script', exact: true }));
    await page.keyboard.press('Control+a');
    await page.keyboard.insertText('def map(n):\n    return n\n');
    await page.keyboard.press('Control+Enter');
    await page.getByRole('status').getByText('Succeeded').waitFor();
    const retried = /j-\w+$/.exec(page.url())?.[0] ?? '';
    expect(await running.node(1).view(retried)).toMatchObject({ retryOf: id, items: { committed: 8 } });
    expect(await running.node(1).call(api.getSubmission, { job: retried })).toMatchObject({ timeoutMs: 90_000 });
  });

  it('pauses a job, changes its options, and resumes it with them', async () => {
    const node = running.node(1);
    const { id } = await node.submit({ code: script(chatty), input: { range: [0, 100_000] }, concurrency: 1 });
    await page.goto(`${proxy.url}/#/jobs/${id}`);
    await page.getByRole('button', { name: 'Pause', exact: true }).click();
    const listWaiting = async () => (await node.call(api.listJobRows, { state: 'waiting' })).rows;
    await until('the job has no slot', async () => (await listWaiting()).some((row) => row.waiting?.code === 'paused'));
    await page.getByRole('button', { name: 'Options', exact: true }).click();
    await page.getByLabel(/^Rate/).fill('50/s');
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const paused = await node.view(id);
    expect(paused).toMatchObject({ waiting: { code: 'paused' }, options: { rate: '50/s', concurrency: 1 } });
    await page.getByRole('button', { name: 'Resume', exact: true }).click();
    await until('more items are done', async () => (await node.view(id)).items.committed > paused.items.committed);
    expect((await node.view(id)).options).toEqual(paused.options);
    await node.call(api.cancelJob, { job: id });
  });

  it('keeps all digits of a parameter in a clone, also after a reload', async () => {
    const params = '"params":{"seed":12345678901234567891}';
    const body = `{"name":"seeded","code":${JSON.stringify(script(broken))},"input":{"range":[0,1]},${params}}`;
    const headers = { 'content-type': 'application/json' };
    const { id } = await running.node(1).call(api.submitJob, {}, { upload: new Blob([body]), headers });
    await running.waitForEnd(id);
    await page.goto(`${proxy.url}/#/submit?from=${id}`);
    await page.getByRole('heading', { name: 'Change seeded' }).waitFor();
    await page.getByText('Draft saved').waitFor();
    await page.reload();
    await page.getByRole('textbox', { name: 'Script', exact: true }).press('Control+Enter');
    await page.getByRole('status').getByText('Succeeded').waitFor();
    const clone = /j-\w+$/.exec(page.url())?.[0] ?? '';
    expect(await running.node(1).text(api.getSubmission, { job: clone })).toContain(params);
  });

  it('tries a script with the files of another job, and with a table without a header', async () => {
    const input = { files: [{ name: 'a.txt', text: 'x' }] };
    const code = script('def map(file):\n    raise ValueError("in " + open(file).read())\n');
    const { id } = await running.node(1).submit({ name: 'files', code, input, retries: 0 });
    await running.waitForEnd(id);
    await page.goto(`${proxy.url}/#/jobs/${id}`);
    await activate(page, 'Fix and retry');
    await page.getByRole('heading', { name: 'Change files' }).waitFor();
    await activate(page, 'Try 10 items');
    await page.getByText('ValueError: in x').first().waitFor();
    await type('def map(row):\n    return "+".join(row)\n');
    await page.getByRole('button', { name: 'Lines' }).click();
    await page.getByRole('textbox', { name: 'Lines' }).fill('101,5.5');
    await page.getByRole('combobox', { name: /^Format/ }).selectOption('csv');
    await page.getByRole('combobox', { name: 'First row' }).selectOption('no-header');
    await page.getByRole('button', { name: 'Try 10 items' }).click();
    await page.getByText('101+5.5').waitFor();
  });

  it('sends included files', async () => {
    await type('def map(row):\n    return open("réf.txt").read() + row["data"]\n');
    await page.getByRole('textbox', { name: 'Lines' }).fill('id,data\n1,own');
    await page.getByRole('combobox', { name: 'First row' }).selectOption('header');
    const chooser = page.waitForEvent('filechooser');
    await page.getByRole('group', { name: 'Included files' }).getByRole('button', { name: 'Add files' }).click();
    await (await chooser).setFiles({ name: 'réf.txt', mimeType: 'text/plain', buffer: Buffer.from('included+') });
    await page.getByRole('button', { name: 'Try 10 items' }).click();
    await page.getByText('included+own').waitFor();
  });

  it('shows the files of a job under the security policy, and runs none of them', async () => {
    const { id } = await running.node(1).submit({ code: script(writer), input: { range: [0, 16] }, outputFiles: true });
    await running.waitForEnd(id);
    const strict = await openPage(getBrowser());
    await strict.goto(`${proxy.url}/#/jobs/${id}/files`);
    await signIn(strict, running.cluster.token);
    await strict.getByText('Files 1 to 60; more follow.').waitFor();
    await strict.getByRole('button', { name: 'Next page' }).click();
    await strict.getByText('Files 61 to 64.').waitFor();
    const preview = strict.getByRole('dialog');
    await strict.getByRole('button', { name: 'a.gif' }).click();
    for (const name of ['a.gif', 'b.svg']) {
      await preview.getByRole('img', { name }).evaluate((image: { decode(): Promise<void> }) => image.decode());
      await preview.getByRole('button', { name: 'Next' }).click();
    }
    await preview.getByText('<script>document.title').waitFor();
    await strict.keyboard.press('Escape');
    await strict.getByLabel('Filter the files: name').fill('#?');
    await strict.getByText('Files 1 to 16.').waitFor();
    const download = strict.waitForEvent('download');
    await strict.getByRole('link', { name: 'Download d/%2e #?é.txt of item 8' }).click();
    expect(await readFile(await (await download).path(), 'utf8')).toBe('7');
    expect(await strict.title()).not.toBe('ran');
    await strict.context().close();
    expect(await findViolations(page, proxy.url, [[`/jobs/${id}/files?item=15`, 'Files 1 to 4.']])).toEqual([]);
    await page.getByRole('button', { name: 'c.html' }).click();
    await page.getByText('<script>document.title').waitFor();
    expect(await checkState(page, 'preview')).toEqual([]);
    await page.goto(`${proxy.url}/#/`);
  });

  it('drains and resumes a node with the keyboard alone', async () => {
    await page.goto(`${proxy.url}/#/`);
    await activate(page, 'Drain node-2');
    await page.getByRole('link', { name: 'node-2', exact: true }).press('Enter');
    await page.getByRole('log', { name: 'Log of node-2' }).getByText('the node was drained').waitFor();
    await activate(page, 'Resume node-2');
    await page.getByRole('button', { name: 'Drain node-2' }).waitFor();
  });

  it('shows every line of a log after an interruption', async () => {
    const { id } = await running.node(1).submit({ code: script(chatty), input: { range: [0, 100_000] } });
    await page.goto(`${proxy.url}/#/jobs/${id}/logs`);
    await page.getByRole('log').waitFor();
    await interrupt(page, proxy);
    await until('the log is long', async () => (await running.node(1).view(id)).items.committed > 500);
    await running.node(1).cancel(id);
    await until('the page shows all lines', async () => {
      const log = await running.node(1).text(api.getLogs, { job: id });
      const lines = log
        .trim()
        .split('\n')
        .map((line) => line.replace(/^\[.*?\] /, ''));
      return lines.length > 500 && lines.join('\n') === (await readLog(page)).join('\n') ? true : undefined;
    });
  });

  it('loads a ninth tab while one visible and seven hidden tabs are open', async () => {
    const context = page.context();
    const tabs = [];
    for (let number = 1; number <= 9; number += 1) {
      const tab = await context.newPage();
      tabs.push(tab);
      await tab.goto(`${proxy.url}/`);
      await tab.getByText('What changed').waitFor();
      if (number < 8) await hide(tab);
    }
    await Promise.all(tabs.map((tab) => tab.close()));
  });

  it('has no violation of the accessibility rules', async () => {
    const pages = [
      ['/submit', 'The script has no syntax errors.'],
      ['/nodes/node-2', 'executor is up'],
    ] as const;
    expect(await findViolations(page, proxy.url, pages)).toEqual([]);
  });
});

/** Tells a page that its tab is hidden. In a browser without windows, all tabs are visible. */
const hide = (page: Page): Promise<unknown> =>
  page.evaluate(`Object.defineProperty(document, 'visibilityState', { value: 'hidden' });
    document.dispatchEvent(new Event('visibilitychange'));`);
