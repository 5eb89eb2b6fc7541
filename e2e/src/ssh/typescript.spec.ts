// @tier release
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { prepareProject } from '../nodejs/compare.js';
import { listRunWords } from '../nodejs/project.js';
import { type ProjectName, projects } from '../nodejs/projects/index.js';
import { until } from '../support/harness.js';
import { SshSite } from './site.js';

const site = new SshSite({ servers: ['m2'] });

/** With `0/:`, the laptop runs no item, not even after a failure on the host. */
const onHost = '-S 0/:,1/m2';

it.each<ProjectName>([
  'JavaScript: a module sets a variable before a package reads it',
  'ES modules: named and default imports of .cts files',
  'Nx: paths in tsconfig.base.json, and options in tsconfig.app.json',
  'pnpm: linked packages that see only their own dependencies',
])(
  'gives the results of the build on a host: %s',
  async (name) => {
    const { laptop } = site;
    const { folder, expected } = await prepareProject(name);
    const copy = name.replaceAll(/\W/g, '');
    execFileSync('cp', ['-a', folder, join(laptop.options.homes, 'ada', copy)]);
    // The laptop has the packages of the repository at another path.
    for (const link of ['@types/node', ...(projects[name].packages ?? [])])
      await laptop.run(`ln -sfn /home/.clone/node_modules/${link} /home/ada/${copy}/node_modules/${link}`, 'root');
    await laptop.run(`chown -hR ada /home/ada/${copy}`, 'root');

    const line = `cd ${copy}; das ${listRunWords(projects[name]).join(' ')} ${onHost} --include /home/.clone/node_modules`;
    expect(await laptop.run(line)).toBe(expected.trim());
  },
  300_000,
);

it('runs the handlers of beforeExit on a host', async () => {
  const { laptop } = site;
  const job = `process.on("beforeExit", () => void setTimeout(() => console.error("flushed"), 200));
exports.map = (n) => n;`;
  await laptop.run(`mkdir exit; cd exit; echo '${job}' > job.js; das run job.js --range 0:1 ${onHost}`);
  await until('the log has the line', async () =>
    (await laptop.run('cd exit; das logs last 2>&1')).includes('flushed'),
  );
});
