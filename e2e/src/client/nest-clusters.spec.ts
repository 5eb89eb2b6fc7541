// @tier release
// The shop of the guides on clusters that share nothing with it. systems/compose.spec.ts does the same with containers.
import { join } from 'node:path';
import { findPostgres } from '@das/embedded-servers';
import { SshSite } from '../ssh/site.js';
import { Shop, expectImport } from './shop.js';

const waitMs = 600_000;
const shop = new Shop();
const site = new SshSite({ servers: ['m2'] });
const toVariables = (database: string) =>
  `export PORT=3000 DATABASE_URL=postgres://amy@${site.getAddress('laptop')}/${database}`;

/** Gives the user ada of the laptop a new build of the shop. */
async function install(options?: string): Promise<void> {
  await shop.build(1, options);
  const folder = join(site.laptop.options.homes, 'ada/shop');
  await shop.run(['sh', '-c', `mkdir -p ${folder} && cp -au . ${folder} && chown -R 1500 ${folder}`]);
}

// The user amy runs the database of the shop.
beforeAll(async () => {
  await site.addUser('amy');
  const bin = await findPostgres({ bin: process.env['DAS_PG_BIN'], path: process.env['PATH'] });
  const lines = `${bin}/initdb -D data --no-sync -E UTF8
    echo 'host all all samenet trust' >data/pg_hba.conf
    ${bin}/pg_ctl start -D data -l data/log -o '-c listen_addresses=* -c unix_socket_directories= -c fsync=off'
    psql -h 127.0.0.1 postgres -c 'create database account' -c 'create database host'`;
  await site.laptop.run(lines, 'amy');
}, waitMs);

describe('the shop, with a cluster under another account', () => {
  const enter = `cd shop; ${toVariables('account')}`;
  const withoutDas = 'mkdir -p ~/bin; ln -sf "$(command -v node)" ~/bin; PATH=~/bin:/usr/bin:/bin';
  let login: string;

  beforeAll(async () => {
    await install();
    login = await site.laptop.run('das up --detach >&2; das token create shop', 'amy');
  }, waitMs);
  afterAll(() => site.laptop.run('das down', 'amy'), waitMs);

  it.each([
    ['with', ':'],
    ['without', withoutDas],
  ])('names the missing variables and starts no cluster, %s the command das', async (_, setPath) => {
    const { code, stdout, stderr } = await site.laptop.shell(`${enter}; ${setPath}; node dist/main.js`);
    expect({ code, output: stdout + stderr }).toEqual({ code: 1, output: expect.stringMatching(/DAS_URL.*DAS_TOKEN/) });
    expect(site.laptop.listProcesses('ada')).toEqual([]);
    expect(await site.laptop.run('find ~ -path ~/shop -prune -o -name postgres -print')).toBe('');
  });

  it(
    'imports a file with only a token and an address',
    async () => {
      const [, token, url] = /echo (\S+) \| das login (\S+)/.exec(login)!;
      expect(await site.laptop.shell(`${withoutDas}; command -v das || ls /home/amy`)).toMatchObject({ code: 2 });
      const prepare = `${enter}; ${withoutDas}; export DAS_URL=${url} DAS_TOKEN=${token}`;
      expect(await expectImport((lines) => site.laptop.run(prepare + lines))).toEqual([site.getAddress('laptop')]);
    },
    waitMs,
  );
});

describe('the shop, with a server that has only sshd', () => {
  // The laptop gets no slot, so only the server can save rows.
  beforeAll(() => install("{ hosts: ['0/:', 'm2'] }"), waitMs);

  it(
    'saves its rows from there',
    async () => {
      const addresses = await expectImport((lines) => site.laptop.run(`cd shop; ${toVariables('host')}${lines}`));
      expect(addresses).toEqual([site.getAddress('m2')]);
    },
    waitMs,
  );
});
