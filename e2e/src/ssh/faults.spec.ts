// @tier release
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite } from './site.js';

const site = new SshSite({ servers: ['m2'], detectors: {} });
const sshCommand = /^ssh .* m2 sh$/;
const items = Array.from({ length: 8 }, (_, at) => at + 1);
const readState = async (): Promise<string> =>
  (JSON.parse((await site.laptop.shell('das status --json')).stdout) as { hosts: [{ state: string }] }).hosts[0].state;

/**
 * Runs a job on both machines, and causes the fault after each has finished an item, while each runs another.
 * The item on the server ends during the fault.
 */
async function survive(name: string, fault: (finishItem: () => void) => Promise<unknown>): Promise<void> {
  const laptop = site.laptop;
  const m2 = site.getServer('m2');
  const held = new HeldItems([laptop, m2]);
  const job = laptop.start(
    `mkdir ${name}; cd ${name}; das run -S 1/m2 '${hold} echo {} | tee -a {}.txt' ::: ${items.join(' ')}`,
  );
  await held.waitOn(job.ended, laptop, m2);
  held.release();
  await until('both items have their files', async () => (await laptop.run(`ls ${name} | wc -l`)) === '2');
  await held.waitOn(job.ended, laptop, m2);

  await fault(() => held.release(m2));

  await held.waitOn(job.ended, m2);
  const expected = `${items.join('\n')}\n`;
  expect(await held.releaseUntil(job.ended)).toMatchObject({ code: 0, stdout: expected });
  expect(`${await laptop.run(`cat ${name}/*`)}\n`).toBe(expected);
  const finished = held.runs.flatMap(({ item, isReleased }) => (isReleased ? item : []));
  expect(finished.sort()).toEqual(items);
}

describe('a job over SSH', () => {
  it('never uses an upload that was cut off', async () => {
    const m2 = site.getServer('m2');
    // This `head` takes a part of the first upload, and then waits.
    const head = '#!/bin/sh\\nrm $0; /usr/bin/head -c 100000; exec sleep 6263\\n';
    await m2.run(
      `printf '${head}' >/usr/local/bin/head; chmod 755 /usr/local/bin/head; chmod 777 /usr/local/bin`,
      'root',
    );
    const job = site.laptop.shell('mkdir cut; cd cut; das run -S 0/:,1/m2 echo ::: a');
    await until(
      'the upload hangs',
      async () => m2.listProcesses().some(({ command }) => command === 'sleep 6263'),
      240_000,
    );

    site.laptop.signal('SIGKILL', sshCommand);
    m2.signal('SIGKILL', /^(sh|sleep 6263)$/);

    expect(await job).toMatchObject({ code: 0, stdout: 'a\n' });
    expect(await m2.run("find .cache -name 'part-*' -prune")).toBe('');
  }, 300_000);

  it('survives a killed ssh', () =>
    survive('killed', async (finishItem) => {
      expect(site.laptop.signal('SIGKILL', sshCommand)).toBe(1);
      finishItem();
    }));

  it('ends with its killed client, although only the server has slots, and a retry runs the rest', async () => {
    const laptop = site.laptop;
    const m2 = site.getServer('m2');
    const held = new HeldItems([m2]);
    const line = `das run -S 0/:,1/m2 '${hold} echo {} >> log' ::: 1 2 3`;
    const job = laptop.shell(`mkdir client; cd client; ${line}`);
    await held.waitOn(job, m2);
    held.release();
    await held.waitOn(job, m2);

    laptop.signal('SIGKILL', /das\.js run /);

    await until('the item on the server has ended', async () => held.list().length === 0);
    await until('the job is cancelled', async () => /^j-.*cancelled/.test(await laptop.run('das jobs | sed -n 2p')));
    expect(await held.releaseUntil(laptop.shell('cd client; das retry last'))).toMatchObject({ code: 0 });
    expect(await laptop.run('sort client/log')).toBe('1\n2\n3');
  });

  it('gives up a finished item whose client was killed, and the retry applies its change once', async () => {
    const { laptop } = site;
    const m2 = site.getServer('m2');
    const held = new HeldItems([laptop, m2]);
    // The item has all its files before it waits, so only the return of its change needs the client.
    const job = laptop.shell(`mkdir gone; cd gone; das run -S 1/:,1/m2 'exec >>{}.txt; ${hold} echo {}' ::: 1 2`);
    await held.waitOn(job, laptop, m2);

    laptop.signal('SIGKILL', /das\.js run /);
    held.release(m2);

    expect(await held.releaseUntil(laptop.shell('cd gone; das retry last'))).toMatchObject({ code: 0 });
    expect(await laptop.run('cat gone/*')).toBe('1\n2');
    expect(await m2.run('cat ~/.cache/das/ssh/nodes/*/home/log/m2.log')).not.toContain('has not answered for 60 s');
  });

  it(
    'survives a new address of the laptop',
    () =>
      survive('moved', async (finishItem) => {
        await site.moveLaptop(77);
        finishItem();
        await until('ssh has noticed it', async () => site.readSshdLog('m2', /^Accepted .*\.77 /).length > 0);
      }),
    300_000,
  );

  it('leaves no process on the server after the laptop has vanished', async () => {
    const laptop = site.laptop;
    const m2 = site.getServer('m2');
    await laptop.run('das down; cd cut; DAS_SSH_IDLE_MS=15000 das run -S 0/:,1/m2 true ::: 1');
    expect(await readState()).toBe('ready');

    await laptop.run('ip link set br0 down', 'root');
    laptop.signal('SIGKILL');

    // sshd itself waits until TCP gives up.
    await until('only sshd is left', async () => m2.listProcesses().every(({ command }) => command.startsWith('sshd')));
  }, 300_000);
});
