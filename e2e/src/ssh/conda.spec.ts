// @tier release
import { execFileSync } from 'node:child_process';
import { needs } from '@das/testing/run';
import { HeldItems, hold } from './held-items.js';
import { removeFuse } from './plain-hosts.js';
import { SshSite } from './site.js';

needs('conda', 'conda-environment');
const site = new SshSite({ servers: ['lab1'] });
const conda = process.env['DAS_TEST_CONDA']!;
const environment = process.env['DAS_TEST_CONDA_ENVIRONMENT']!;

const model = `from toolz import pluck
def fit(rows, rate): return rate * sum(map(float, pluck('x', rows)))`;
const train = `import csv, json, os, pathlib, sys, model
loss = model.fit(csv.DictReader(open('data/train.csv')), float(sys.argv[1]))
folder = pathlib.Path('runs', sys.argv[1])
folder.mkdir(parents=True, exist_ok=True)
(folder / 'metrics.json').write_text(json.dumps({'loss': loss, 'environment': os.environ['CONDA_PREFIX']}))`;

const writeFile = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND`;
const shell = (line: string) => site.laptop.shell(`cd project; export LANG=en_US.UTF-8; ${line}`);
const onHost = 'das run --host-programs -S 0/:,1/lab1';
const sweep = `${onHost} python train.py ::: 0.5 2`;
const listNotes = (stderr: string): string[] => stderr.split('\n').filter((line) => line.startsWith('note:'));

async function expectMetrics(sum: number): Promise<void> {
  for (const rate of [0.5, 2]) {
    const metrics: unknown = JSON.parse(await site.laptop.run(`cat project/runs/${rate}/metrics.json`));
    expect(metrics).toEqual({ loss: rate * sum, environment });
  }
}

beforeAll(async () => {
  const host = site.getServer('lab1');
  await removeFuse(host);
  // An environment of conda works only at the path at which it was created.
  for (const folder of [conda, environment]) {
    await host.run(`mkdir -p ${folder}`, 'root');
    execFileSync('cp', ['-aT', folder, `/proc/${host.pid}/root${folder}`]);
  }
  await host.run(`cp /etc/skel/.profile /etc/skel/.bashrc .
    ${conda}/bin/conda init bash; ${conda}/bin/conda config --append envs_dirs $(dirname ${environment})`);
  await site.laptop.run(`mkdir -p project/data; cd project; printf 'x\n1\n2\n' >data/train.csv
${writeFile('model.py', model)}
${writeFile('train.py', train)}`);
}, 300_000);

// The tests are one story, so each continues where the previous one has ended.
describe('a host without FUSE that has `conda init` in its profile', () => {
  it('trains with the first command, in an environment that the laptop lacks', async () => {
    expect(await shell('conda activate ml')).toMatchObject({ code: 127 });

    const ended = await shell(`DAS_SSH_SETUP='conda activate ml' ${sweep}`);

    expect(ended).toMatchObject({ code: 0 });
    await expectMetrics(3);
    // On a slow machine, a step of the start gets a note too.
    const notes = listNotes(ended.stderr).filter((note) => !note.startsWith('note: lab1: '));
    expect(notes.length).toBeLessThanOrEqual(3);
    expect(notes.filter((note) => note.length > 80)).toEqual([]);
  }, 400_000);

  it('trains again when the command is repeated', async () => {
    const ended = await shell(`echo 4 >>data/train.csv; DAS_SSH_SETUP='conda activate ml' ${sweep}`);

    expect(ended).toMatchObject({ code: 0 });
    await expectMetrics(7);
  });

  it('prints no note in a later job', async () => {
    const { stderr } = await shell(`${onHost} echo ::: a`);
    expect(listNotes(stderr)).toEqual([]);
  });

  it('refuses another setup line while a job uses it', async () => {
    const host = site.getServer('lab1');
    const held = new HeldItems([host]);
    const job = shell(`${onHost} '${hold} printenv CONDA_PREFIX #' ::: 1`);
    await held.waitOn(job, host);

    const refused = await shell(`DAS_SSH_SETUP=true ${onHost} echo ::: a`);

    expect(refused).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('still uses it') });
    expect(await held.releaseUntil(job)).toMatchObject({ code: 0, stdout: `${environment}\n` });
  });

  it('shows the error of conda, and has the base environment after the hint was followed', async () => {
    const print = `${onHost} printenv ::: CONDA_PREFIX`;

    const { stderr } = await shell(`DAS_SSH_SETUP='conda activate typo' ${print}`);

    expect(stderr).toMatch(/Could not find conda environment: typo.* DAS_SSH_SETUP= before/);
    expect(await shell(`DAS_SSH_SETUP= ${print}`)).toMatchObject({ code: 0, stdout: `${conda}\n` });
  }, 300_000);

  it('runs a Python function that reads a file, after its one warning was followed', async () => {
    const run = (keywords: string, variables = '') =>
      shell(`${writeFile(
        'main.py',
        `import csv, das_node, model
def score(rate): return model.fit(csv.DictReader(open('data/train.csv')), rate)
with das_node.Executor(${keywords}) as pool: print(list(pool.map(score, [1, 2])))`,
      )}
      ${variables} PYTHONPATH=/home/.clone/sdk/python/src ${environment}/bin/python -B main.py`);

    const { stdout, stderr } = await run("hosts='1/lab1'");

    expect(stdout).toBe('[7.0, 14.0]\n');
    expect(stderr.match(/DasWarning.*/g)).toEqual([
      expect.stringMatching(/sandbox=True and include=\['PATH'\].* do not return.* DAS_SSH_SETUP='PATH=FOLDER/),
    ]);
    const setup = /DAS_SSH_SETUP='.*?'/.exec(stderr)![0].replace('FOLDER', environment);
    const followed = await run("hosts=['0/:', '1/lab1'], sandbox=True, include=['data']", setup);
    expect(followed).toMatchObject({ code: 0, stdout, stderr: '' });
  }, 300_000);
});
