// @tier release
// What a host learns of the environment variables and files of a command, and of a program that uses one of the clients.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatShellWords } from '@das/kernel';
import { needs } from '@das/testing/run';
import { Project } from '../client/project.js';
import { writeFiles } from '../support/harness.js';
import { SshSite } from './site.js';

needs('python', 'git');

const site = new SshSite({ servers: ['m2'] });

/** No pattern for secrets matches these values. */
const secrets = ['zebra-cache', 'zebra-comment', 'zebra-nested', 'zebra-shell'];

const files = {
  'answer.py': readFileSync(join(__dirname, 'answer.py'), 'utf8'),
  'look.py': 'import json, os, socket; print(json.dumps([socket.gethostname(), dict(os.environ)]))',
  '.env': 'REDIS_URL=redis://:zebra-cache@cache\n  # the database\nDB=zebra-comment\nWIDTH=5\n',
  'config/production.env': 'NESTED=zebra-nested\n',
  'main.js': `import { connect } from '@das-node/client';
    const [hosts, options] = JSON.parse(process.argv[2]);
    const das = await connect({ hosts });
    const look = async () => [(await import('node:os')).hostname(), { ...process.env }];
    console.log(JSON.stringify(await das.pool(look, options).run()));`,
  'main.py': `import json, socket, sys, das_node
from os import environ
hosts, options = json.loads(sys.argv[1])
look = lambda: [socket.gethostname(), dict(environ)]
print(json.dumps(das_node.Cluster(hosts=hosts, **options).submit(look).result()))`,
};

const load =
  'cd shop; unset DAS_SEND_VARIABLES; set -a; . ./.env; . config/production.env; FROM_SHELL=zebra-shell; set +a';
const onHost = ['0/:', '1/m2'];

beforeAll(async () => {
  const project = new Project(join(site.laptop.options.homes, 'ada/shop'));
  await project.install();
  await writeFiles(project.folder, files);
  await site.laptop.run('chown -hR ada /home/ada/shop', 'root');
});

type Options = { readonly env?: readonly string[] };
const toArgument = (hosts: readonly string[], options: Options): string => `'${JSON.stringify([hosts, options])}'`;

describe.each<[string, (hosts: readonly string[], options: Options) => string]>([
  [
    'das run',
    (hosts, { env }) =>
      `${env ? 'DAS_SEND_VARIABLES=none' : ''} das run ${env ? `--env ${env[0]}` : ''} -S ${hosts.join()} python3 look.py ::: 1`,
  ],
  ['the TypeScript client', (...given) => `node main.js ${toArgument(...given)}`],
  [
    'the Python client',
    (...given) => `PYTHONPATH=/home/.clone/sdk/python/src python3 -B main.py ${toArgument(...given)}`,
  ],
])('%s', (_, toLine) => {
  async function look(line: string) {
    const ended = await site.laptop.shell(`${load}; ${line}`);
    const found = /^\["(laptop|m2)".*\]/m.exec(ended.stdout)?.[0] ?? '[]';
    const [machine, variables] = JSON.parse(found) as [string?, Record<string, string>?];
    return { ...ended, machine, variables, seen: secrets.filter((secret) => ended.stdout.includes(secret)) };
  }
  afterEach(() => site.laptop.run('rm -rf .config/das/variables'));

  it('gives a host only the named and the harmless variables', async () => {
    expect(await look(toLine(onHost, { env: ['WIDTH'] }))).toMatchObject({
      machine: 'm2',
      variables: { WIDTH: '5', HOME: '/home/ada' },
      seen: [],
    });
  });

  it('keeps a job without a decision on this machine, with one message', async () => {
    const { machine, seen, stderr } = await look(toLine(['1/m2'], {}));
    expect({ machine, seen }).toEqual({ machine: 'laptop', seen: secrets });
    expect(stderr.match(/.*DAS_SEND_VARIABLES=all/g)).toEqual([expect.stringContaining('FROM_SHELL, NESTED')]);
  });

  it('refuses such a job without a local slot, until the hint is followed', async () => {
    const { code, stderr } = await look(toLine(onHost, {}));
    expect(code).not.toBe(0);
    expect(stderr).toMatch(/FROM_SHELL.*no slot[^]*DAS_SEND_VARIABLES=all/);
    expect(await look(`DAS_SEND_VARIABLES=all ${toLine(onHost, {})}`)).toMatchObject({ machine: 'm2', seen: secrets });
  });

  it('asks once on a terminal', async () => {
    const line = toLine(onHost, {});
    const decided = { machine: 'm2', variables: { WIDTH: '5' }, seen: ['zebra-shell'] };
    const asked = `python3 answer.py ${formatShellWords([line])} 'Send which?' 'WIDTH FROM_SHELL DAS_TEST_RUN'`;
    expect(await look(asked)).toMatchObject(decided);
    expect(await look(line)).toMatchObject(decided);
  });
});

it('a host reads the history of Git only if --include names it', async () => {
  await site.laptop.run(`git init -q old; cd old; echo zebra-old >.env; git add .env
    git -c user.name=a -c user.email=a@example.org commit -qm add; git rm -q .env`);
  const line = "cd old; das run -S 0/:,1/m2 'git show HEAD:.env # {}' ::: 1";
  expect(await site.laptop.shell(line)).toMatchObject({
    stdout: '',
    stderr: expect.stringContaining('--include ~/old/.git'),
  });
  expect(await site.laptop.run(line.replace('-S', '--include ~/old/.git -S'))).toBe('zebra-old');
  expect(await site.laptop.run(line.replace('show HEAD:.env', 'rev-parse HEAD'))).toHaveLength(40);
});

it('das run sends an environment file only if --include names it', async () => {
  const line = "cd shop; das run -S 0/:,1/m2 'cat config/production.env # {}' ::: 1";
  const refused = await site.laptop.shell(line);
  expect(refused).toMatchObject({ stdout: '', stderr: expect.stringContaining('production.env') });
  expect(refused.code).not.toBe(0);
  expect(await site.laptop.run(line.replace('-S', '--include config/production.env -S'))).toBe('NESTED=zebra-nested');
});
