import { StubCluster } from './testing/stub-cluster.js';

const stub = StubCluster.forTests();
const reply = (route: string, body: object) =>
  (stub.routes[route] = (_, response) => response.end(JSON.stringify(body)));

it('lists set-aside jobs with one harmless line of their error, and names the next command', async () => {
  const jobs = [{ group: 'mail', job: 'j-1', error: 'no \u001b[2Jaddress\n at send', setAsideAt: 0, isDue: false }];
  reply('GET /v1/set-aside-jobs?owner=shop', { jobs, total: 7 });
  const { out, err } = await stub.das(['job', 'set-aside', 'list', '--owner', 'shop']);
  expect(out).toMatch(/\nmail +j-1 +set aside +1970\S+ +no \\u001b\[2Jaddress\n$/);
  expect(err).toMatch(/first 1 of 7 jobs.*das job set-aside redeliver mail --owner shop/s);
});

it('fails if there is nothing to deliver again', async () => {
  reply('POST /v1/consumer-groups/mail/redeliver', { jobs: 0 });
  const { code, err } = await stub.das(['job', 'set-aside', 'redeliver', 'mail', 'j-1']);
  expect(code).not.toBe(0);
  expect(err).toMatch(/has not set job j-1 aside.*--owner USER/s);
});

it('discards a job only after a confirmation', async () => {
  const path = '/v1/consumer-groups/mail/set-aside/j-1';
  reply(`DELETE ${path}`, { removed: true });
  expect((await stub.das(['job', 'set-aside', 'discard', 'mail', 'j-1'])).err).toContain('--yes');
  expect(stub.requests).not.toContain(path);
  expect(await stub.das(['job', 'set-aside', 'discard', 'mail', 'j-1', '--yes'])).toMatchObject({ code: 0 });
});
