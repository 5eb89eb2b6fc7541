// @tier ci
import { join } from 'node:path';
import { writeFileSync } from 'node:fs';
import { createTestFolder } from '@das/testing/folder';
import { type Order, counterForTests } from '../jobs/effects/counter.js';
import { shellEffect } from '../jobs/effects/programs.js';
import { startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, patientDetectors, until, userHome } from '../support/harness.js';

needsCluster();
const folder = createTestFolder();
const counter = counterForTests();
const env = { ...process.env, ...userHome, ...patientDetectors, DAS_HOME: join(createTestFolder(), 'home') };
const das = (...words: string[]) => startProcess([process.execPath, dasProgram, ...words], folder, env);
afterAll(() => das('down', '--now').ended, 90_000);

/** Runs two payments in the workspace, one after the other. The first one waits for `release`. */
async function startPayments() {
  const { promise, resolve: release } = Promise.withResolvers<Order>();
  const effects = counter.open((item, run) => (item === 1 && run === 0 ? promise : {}));
  writeFileSync(join(folder, 'pay.sh'), `url=$1 item=$2\n${shellEffect}`);
  const run = das('run', '--jobs', '1', `bash pay.sh ${effects.url} {}`, ':::', '1', '2');
  await until('the payment runs', async () => effects.total === 1);
  return { effects, release, ended: run.ended };
}

it('finishes a running payment before a restart or a stop, and interrupts it only on request', async () => {
  let up = das('up');
  await until('it is ready', async () => up.stdout().includes('ready') || up.stderr().includes('ready'));

  const first = await startPayments();
  const restart = das('cluster', 'restart');
  await until('it waits', async () =>
    /node-1 waits up to 5 min for item 1 of job j-.*restart --now/.test(restart.stderr()),
  );
  first.release({ ms: 2_500 });
  expect(await restart.ended).toMatchObject({ code: 0, stderr: expect.not.stringContaining('node-1 interrupts') });
  expect(await first.ended).toMatchObject({ code: 0, stdout: '2\n4\n' });
  expect(first.effects.total).toBe(2);

  const second = await startPayments();
  up.child.kill('SIGINT');
  await until('it waits', async () => (up.stdout() + up.stderr()).split('waits up to').length > 2);
  const { stderr } = await das('down', '--now').ended;
  expect(stderr).toMatch(/node-1 interrupts item 1 of job j-\w+; .* runs again/);
  await up.ended;
  up = das('up', '--detach');
  expect(await second.ended).toMatchObject({ code: 0, stdout: '2\n4\n' });
  expect([...second.effects.runs]).toEqual([
    [1, [false, true]],
    [2, [false]],
  ]);
  await up.ended;
});

it('waits for the work of a node that it drains', async () => {
  const { effects, release, ended } = await startPayments();
  const drain = das('node', 'drain', 'node-1', '--wait');
  await until('it waits', async () => drain.stderr().includes('waiting for 1 of its parts'));
  release({});
  expect(await drain.ended).toMatchObject({ code: 0, stdout: expect.stringContaining('its work has finished') });
  await das('node', 'resume', 'node-1').ended;
  expect({ code: (await ended).code, total: effects.total }).toEqual({ code: 0, total: 2 });
});
