// @tier release
import { api } from '@das/contracts';
import { loseNextResponse, readScript, signIn, typeScript } from '../support/browser.js';
import { script } from '../support/harness.js';
import { visitorsForTests } from '../support/visitors.js';

const { createUser, visit } = visitorsForTests();

it('says why a session has ended, and shows the next user nothing of the previous one, in no tab', async () => {
  const { page, open, rest, revoke } = await visit('/submit');
  await typeScript(page, '# private script');
  await page.getByText('Draft saved').waitFor();
  const { id } = await rest.submit({ code: script('def map(n): return "private result"'), input: { range: [0, 1] } });
  const tabs = [page, await page.context().newPage()];
  for (const tab of tabs) await open(`/jobs/${id}/results`, tab);
  for (const tab of tabs) await tab.getByText('private result').waitFor();
  await revoke();
  await page
    .getByRole('alert')
    .getByText(/was revoked/)
    .waitFor();
  const bob = await createUser();
  await signIn(page, bob.token);
  for (const tab of tabs) {
    await tab.getByRole('heading', { name: `${bob.user} has no job ${id}` }).waitFor();
    expect(await tab.getByText('private').count()).toBe(0);
  }
  await open('/submit');
  await page.getByText('Estimates π').waitFor();
});

it('creates one job if a response is lost, and keeps the draft beyond a reload and an expired session, until a sign-out', async () => {
  const { page, rest, token } = await visit('/submit');
  await typeScript(page, 'def map(n): return "mine"');
  await loseNextResponse(page, /\/v1\/jobs$/);
  await page.keyboard.press('Control+Enter');
  await page.getByRole('alert').getByText('The node does not respond.').waitFor();
  // A browser deletes the cookie when the session expires.
  await page.context().clearCookies();
  await page.reload();
  await page.getByRole('alert').getByText('The session has expired.').waitFor();
  await signIn(page, token);
  expect(await readScript(page)).toContain('mine');
  await page.keyboard.press('Control+Enter');
  await page.getByRole('status').getByText('Succeeded').waitFor();
  expect((await rest.call(api.listJobRows, {})).rows).toHaveLength(1);
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByLabel('Your token').waitFor();
  expect(await page.getByRole('alert').count()).toBe(0);
  await signIn(page, token);
  await page.getByRole('link', { name: 'Submit a job' }).click();
  await page.getByText('Estimates π').waitFor();
});
