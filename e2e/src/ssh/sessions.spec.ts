// @tier release
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import type { UserName } from './machine.js';
import { SshSite, password } from './site.js';

needs('python');
const site = new SshSite({ servers: ['m2', 'gateway'] });

const megabytes = 30;
const countLogins = (): number => site.readSshdLog('m2', /^Connection from/).length;
const listBridges = (user?: UserName): number[] =>
  site
    .getServer('m2')
    .listProcesses(user)
    .flatMap(({ pid, command }) => (/^python3 .*bridge\.py/.test(command) ? pid : []));
const waitForBridges = (count: number, user?: UserName) =>
  until(`the server has ${count} sessions`, async () => listBridges(user).length === count);

interface Copying {
  readonly jobs?: number;
  readonly user?: UserName;
  readonly wrap?: (line: string) => string;
}

/** Copies a large file on the host, in each of some jobs. Calls `meanwhile` before the items continue. Resolves with the number of logins. */
async function copyOn(
  host: string,
  meanwhile: () => Promise<unknown>,
  { jobs = 1, user, wrap = String }: Copying = {},
) {
  const held = new HeldItems([site.getServer('m2')], user);
  const before = countLogins();
  const toLine = (item: number) => wrap(`das run -S 0/:,2/${host} '${hold} cp large {}' ::: ${item}`);
  const items = Array.from({ length: jobs }, (_, at) => at + 1);
  const ended = Promise.all(
    items.map((item) => site.laptop.run(`cd work; ${toLine(item)}; cmp large ${item}; rm ${item}`)),
  );
  await Promise.race([ended, until('all items run', async () => held.list().length === jobs, 280_000)]);
  await meanwhile();
  await held.releaseUntil(ended);
  return countLogins() - before;
}

beforeAll(async () => {
  await site.getServer('m2').run("echo 'echo Welcome' >.bashrc");
  await site.laptop.run(`mkdir work; head -c ${megabytes}M /dev/urandom >work/large
    printf 'Host behind\n ProxyJump eve@gateway\nHost shared\n ControlPath ~/.ssh/%%C\nHost behind shared single typed\n HostName m2\n' >>.ssh/config
    das run true ::: 1`);
}, 120_000);

describe('the files of a job travel in a session of their own', () => {
  it('for each of two jobs, without a further login, and past the supervisor', async () => {
    const countSupervisorBytes = async (): Promise<number> =>
      Number(
        await site.laptop.run(
          `awk '/^rchar/ { print $2 }' /proc/$(ps -o ppid= -p $(pgrep -f '^ssh .* m2 sh$') | xargs)/io`,
        ),
      );
    let before = 0;
    const meanwhile = async () => (await waitForBridges(2), (before = await countSupervisorBytes()));

    expect(await copyOn('m2', meanwhile, { jobs: 2 })).toBe(1);

    expect((await countSupervisorBytes()) - before).toBeLessThan(megabytes * 2 ** 20);
    await waitForBridges(0);
    expect(site.laptop.listProcesses().filter(({ command }) => command.includes('files-for-'))).toEqual([]);
  }, 300_000);

  it.each([
    ['the session', /^ssh .* files-for-m2 sh$/, 0],
    ['the connection', /^ssh .* m2 sh$/, 1],
  ])('also after the ssh of %s was killed', async (_, command, logins) => {
    const kill = async (): Promise<void> => {
      await waitForBridges(1);
      const [old] = listBridges();
      expect(site.laptop.signal('SIGKILL', command)).toBe(1);
      await until('the session has ended', async () => !listBridges().includes(old!));
    };
    const countSessions = (): number => site.readSshdLog('m2', /^Starting session/).length;
    const before = countSessions();

    expect(await copyOn('m2', kill)).toBe(logins);
    expect(countSessions() - before).toBeGreaterThanOrEqual(2 + logins);
    await waitForBridges(0);
  });

  it('after one prompt for a password', async () => {
    const wrap = (line: string) =>
      `python3 /home/.clone/e2e/src/ssh/answer.py "$(cat <<'E'\n${line}\nE\n)" password: '${password}'`;
    expect(await copyOn('carl@typed', () => waitForBridges(1, 'carl'), { user: 'carl', wrap })).toBe(1);
  }, 300_000);

  it('behind a jump host', async () => {
    expect(await copyOn('behind', () => waitForBridges(1))).toBe(1);
    await waitForBridges(0);
  });

  it("on the person's own master, which outlives the cluster", async () => {
    await site.laptop.run('ssh -M -N -f shared >/dev/null 2>&1');
    expect(await copyOn('shared', () => waitForBridges(1))).toBe(0);

    await site.laptop.run('das down; ssh -O exit shared');
    expect(await site.laptop.run('ls -A .local/state/das/*/ssh/masters')).toBe('');
  });
});

it('runs a job without a further login if the server permits only one session', async () => {
  await site
    .getServer('m2')
    .run("sed -i '1i MaxSessions 1' /etc/ssh/sshd_config; kill -HUP $(cat /run/sshd.pid)", 'root');
  await until('sshd has started again', async () => site.readSshdLog('m2', /^Server listening on 0/).length === 2);
  const isRefused = async (): Promise<boolean> => site.readSshdLog('m2', /no more sessions/).length > 0;

  expect(await copyOn('single', () => until('sshd has refused the session', isRefused))).toBe(1);
});
