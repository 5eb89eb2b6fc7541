// @tier release
// What a host learns of the environment variables and files of a program that uses one of the clients.
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { Project } from '../client/project.js';
import { writeFiles } from '../support/harness.js';
import { SshSite } from './site.js';

needs('python');

const site = new SshSite({ servers: ['m2'] });

/** No pattern for secrets matches these values. */
const secrets = ['zebra-cache', 'zebra-comment', 'zebra-nested', 'zebra-shell'];

const files = {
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

const load = 'cd shop; set -a; . ./.env; . config/production.env; FROM_SHELL=zebra-shell; set +a';
const onHost = ['0/:', '1/m2'];

beforeAll(async () => {
  const project = new Project(join(site.laptop.options.homes, 'ada/shop'));
  await project.install();
  await writeFiles(project.folder, files);
  await site.laptop.run('chown -hR ada /home/ada/shop', 'root');
});

describe.each([
  ['TypeScript', 'node main.js'],
  ['Python', 'PYTHONPATH=/home/.clone/sdk/python/src python3 -B main.py'],
])('the %s client', (_, program) => {
  async function look(hosts: readonly string[], options: object) {
    const ended = await site.laptop.shell(`${load}; ${program} '${JSON.stringify([hosts, options])}'`);
    const [machine, variables] = JSON.parse(ended.stdout || '[]') as [string?, Record<string, string>?];
    return { ...ended, machine, variables, seen: secrets.filter((secret) => ended.stdout.includes(secret)) };
  }

  it('gives a host only the named and the basic variables', async () => {
    expect(await look(onHost, { env: ['WIDTH'] })).toMatchObject({
      machine: 'm2',
      variables: { WIDTH: '5', HOME: '/home/ada' },
      seen: [],
    });
  });

  it('keeps a job without `env` on this machine, with one warning', async () => {
    const { machine, seen, stderr } = await look(['1/m2'], {});
    expect({ machine, seen }).toEqual({ machine: 'laptop', seen: secrets });
    expect(stderr.match(/other machines do not help.*\['.env', 'config\/production.env'\]/g)).toHaveLength(1);
  });

  it('refuses such a job without a local slot', async () => {
    expect(await look(onHost, { include: ['.env'] })).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/config\/production.env.*no slot[^]*option env/),
    });
  });

  it('shares all variables if all environment files are included', async () => {
    const include = ['.env', 'config/production.env'];
    expect(await look(onHost, { include })).toMatchObject({ machine: 'm2', seen: secrets });
  });
});

it('das run sends an environment file only if --include names it', async () => {
  const line = "cd shop; das run -S 0/:,1/m2 'cat config/production.env # {}' ::: 1";
  const refused = await site.laptop.shell(line);
  expect(refused).toMatchObject({ stdout: '', stderr: expect.stringContaining('production.env') });
  expect(refused.code).not.toBe(0);
  expect(await site.laptop.run(line.replace('-S', '--include config/production.env -S'))).toBe('NESTED=zebra-nested');
});
