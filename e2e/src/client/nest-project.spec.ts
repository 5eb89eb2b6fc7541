// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SshSite } from '../ssh/site.js';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, until, userHome, writeFiles } from '../support/harness.js';
import { createNestProject, createPhoto, makeThumbnail } from './nest-project.js';
import type { Project } from './project.js';

needs('nest-project');
const waitMs = 300_000;
let photo: Buffer;
let project: Project;
/** Matches all warnings except that about a slow start, which a busy machine can cause. */
const warning = /WARN(?!.* has no worker after )/;

beforeAll(async () => {
  photo = await createPhoto();
  project = await createNestProject(join(createTestFolder(), 'app'), photo);
  await project.run(['node_modules/.bin/nest', 'build']);
}, waitMs);

/** Waits until the application has started `count` times, and sends it the photo. */
async function post(application: { stdout(): string }, body: Buffer, count = 1): Promise<Response> {
  const findUrl = async () => [...application.stdout().matchAll(/listening at (\S+)/g)][count - 1]?.[1];
  return fetch(`${await until('the application listens', findUrl, waitMs)}/thumbnails`, { method: 'POST', body });
}

const hasThumbnail = async (response: Response, width: number): Promise<boolean | string> =>
  response.ok ? Buffer.from(await response.arrayBuffer()).equals(await makeThumbnail(photo, width)) : response.text();

describe('a new project from the Nest CLI, on one machine', () => {
  const running = clusterForTests({ nodes: 1 });
  const getEnv = () => ({ ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder) });

  it('makes thumbnails after `nest build`, refuses a text with 400, and completes its job at the shutdown', async () => {
    const application = project.start(['node', 'dist/main.js'], getEnv());
    try {
      expect(await hasThumbnail(await post(application, photo), 24)).toBe(true);
      const refused = await post(application, Buffer.from('text'));
      expect(refused.status).toBe(400);
      expect(await refused.json()).toMatchObject({ message: 'the body is not an image' });
    } finally {
      application.child.kill();
    }
    expect((await application.ended).stdout).not.toMatch(warning);
    expect((await running.node(1).call('GET /v1/jobs', {})).jobs).toMatchObject([{ state: 'succeeded' }]);
  });

  it(
    'passes its own tests, with and without the cluster',
    async () => {
      const env = getEnv();
      expect(await project.run(['npm', 'run', 'test:e2e'], { ...env, NO_COLOR: '1' })).toMatch(/Tests +2 passed/);
    },
    waitMs,
  );

  it(
    'runs the edited provider under `nest start --watch`',
    async () => {
      const env = getEnv();
      const path = 'src/thumbnails/thumbnails.service.ts';
      const source = readFileSync(join(project.folder, path), 'utf8');
      const watcher = project.start(['setsid', 'node_modules/.bin/nest', 'start', '--watch'], {
        ...env,
      });
      try {
        expect(await hasThumbnail(await post(watcher, photo), 24)).toBe(true);
        await writeFiles(project.folder, { [path]: source.replace('resize(width)', 'resize(2 * width)') });
        expect(await hasThumbnail(await post(watcher, photo, 2), 48)).toBe(true);
      } finally {
        process.kill(-watcher.child.pid!, 'SIGINT');
        await watcher.ended;
        await writeFiles(project.folder, { [path]: source });
        await project.run(['node_modules/.bin/nest', 'build']);
      }
    },
    waitMs,
  );
});

describe('the built application, on a cluster whose policy is the sandbox', () => {
  const running = clusterForTests({ nodes: 1, sandbox: true });

  it(
    'needs no `das`, and gets only the variable that it names',
    async () => {
      const application = project.start(['node', 'dist/main.js'], {
        DAS_URL: running.node(1).url,
        DAS_TOKEN: running.cluster.token,
      });
      try {
        expect(await hasThumbnail(await post(application, photo), 24)).toBe(true);
      } finally {
        application.child.kill();
        await application.ended;
      }
      expect(application.stdout()).not.toMatch(warning);
    },
    waitMs,
  );
});

describe('the built application, with a server that has only sshd', () => {
  const site = new SshSite({ servers: ['m2'] });

  /** The laptop has no slot, so only the server can run the call. */
  const ask = () =>
    site.laptop.shell(`cd app; HOSTS=0/:,m2 PORT=3000 node dist/main.js >log 2>&1 &
      until grep -q listening log || ! kill -0 $!; do sleep 0.2; done
      curl -s --max-time 200 --data-binary @photo.png -H content-type:image/png \
        -o thumbnail.png -w '%header{made-on}' 127.0.0.1:3000/thumbnails
      kill $!; wait; cat log >&2`);

  it(
    'runs its calls there',
    async () => {
      const home = join(site.laptop.options.homes, 'ada');
      await project.run(['sh', '-c', `cp -a . ${home}/app && chown -R 1500 ${home}/app`]);
      const { stdout, stderr } = await ask();
      expect({ stdout, stderr }).toMatchObject({ stdout: 'm2' });
      expect(readFileSync(join(home, 'app/thumbnail.png')).equals(await makeThumbnail(photo, 24))).toBe(true);
      expect((await site.getServer('m2').shell('grep -rl hunter2 ~ /tmp')).stdout).toBe('');
    },
    2 * waitMs,
  );
});
