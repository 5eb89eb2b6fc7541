// @tier systems
// Builds the images, and follows the guide to containers. Each `describe` has one cluster, and its tests run in order.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { JobView, NodeView } from '@das/contracts';
import { createWheel } from '@das/testing';
import { needs } from '@das/testing/run';
import { createPhoto, makeThumbnail } from '../client/nest-project.js';
import { Shop, expectImport } from '../client/shop.js';
import { listBlocks, readPage } from '../pages/page.js';
import { lines, until, writeFiles } from '../support/harness.js';
import { DockerEngine } from './docker-engine.js';

needs('python');
const engine = new DockerEngine();
const guide = 'docs/guides/cluster/containers.md';
/** Three nodes are 21 processes, which start slowly on two busy cores (ms). */
const waitMs = 600_000;

/** Returns the lines of all shell blocks in a section of a page. */
const listCommands = (page: string, section: string): string[] =>
  listBlocks(readPage(page, section)).flatMap(({ language, code }) =>
    language === 'sh' ? code.trim().split('\n') : [],
  );

/** Returns functions that use the cluster of a `docker compose` command. */
function useCluster(compose: string) {
  const das = (words: string) => engine.run(`${compose} run --rm das ${words}`);
  const readJson = async <T>(words: string) => JSON.parse(await das(`${words} --json`)) as T;
  const readJob = () => readJson<JobView>('job last');
  const listNodes = () => readJson<{ nodes: NodeView[] }>('nodes');
  return { das, readJson, readJob, listNodes };
}

describe('the demo', () => {
  const [start = '', ask = ''] = listCommands(guide, 'Run the demo');
  const compose = 'docker compose --env-file demo.env';
  const { das, readJson, listNodes } = useCluster(compose);
  // With 40 ms for each of the 2,000 answers, the job is still running when the leader is killed.
  const env = { SCORE_CPU_MS: '40', DAS_PIP_SOURCE: '/wheels', COMPOSE_FILE: 'docker-compose.yml:.das/wheels.json' };
  // The build ignores this folder. Any other new file would make it start again, without a network.
  const project = join(engine.clone, '.das');
  const serialLoop = `import json, das_query, das_quality as job
answers = das_query.stream_answers("http://das-server:40009", "(Similarity $a $b)")
print(json.dumps(job.gather(job.map(answer, {"cpu_ms": 0}) for answer in answers)))`;

  const waitForRunningJob = (scoresMin: number) =>
    until(
      `a running job has ${scoresMin} scores`,
      async () => {
        const { jobs } = await readJson<{ jobs: JobView[] }>('jobs --all');
        const running = jobs.filter(({ name, finishedAt }) => name === 'das-quality' && !finishedAt);
        return running.find(({ items }) => items.committed >= scoresMin);
      },
      waitMs,
    );
  const restartApplication = (changes = {}) => engine.run(`${compose} up --wait --no-deps app`, { ...env, ...changes });

  beforeAll(async () => {
    const nodes = ['node-1', 'node-2', 'node-3', 'worker'].map((name) => [name, { volumes: ['./.das:/wheels:ro'] }]);
    await writeFiles(project, { 'wheels.json': JSON.stringify({ services: Object.fromEntries(nodes) as object }) });
    createWheel(project);
    await engine.run(start, env);
  }, waitMs);
  afterAll(() => engine.run(`${compose} down --volumes --timeout 1`));

  it('passes `das doctor`, and shows the log of the worker under its name', async () => {
    await das('doctor');
    expect(await engine.run(`${compose} logs worker`)).toMatch(/"node":"worker-\w+".*executor is up/);
  });

  it('takes a query, but neither code nor an address', async () => {
    const post = (form: string) => engine.run(`curl -s -w ' %{http_code}' localhost:3001/ranking -d '${form}'`);
    expect(await post('query=(A $b)&url=http://db:5432')).toMatch(/the only field is query.* 400$/);
    expect(await post('code=1')).toMatch(/query must be.* 400$/);
    expect(await post('query=(Similarity')).toMatch(/parenthesis is missing.*"trace":.* 502$/);
    expect(await engine.run(`${ask} -s -H 'Origin: https://example.com'`)).toContain('web pages may not');
  });

  it('cancels the job of a caller that disconnects', async () => {
    // This job would take hours, so it cannot end before the test has seen it.
    await restartApplication({ SCORE_CPU_MS: '20000' });
    const curl = await engine.run(`${ask} > /dev/null 2>&1 & echo $!`);
    const { id } = await waitForRunningJob(0);
    await engine.run(`kill ${curl}`);
    await until('the job is cancelled', async () => (await readJson<JobView>(`job ${id}`)).state === 'cancelled');
    await restartApplication();
  });

  it('prints an address that signs a browser on the host in', async () => {
    const { origin, hash } = new URL(await das('open'));
    const ticket = new URLSearchParams(hash.slice(1)).get('ticket');
    await engine.run(`${compose} cp node-1:/setup/admin/ca.crt ~`);
    await engine.run(
      `curl -sSf --cacert ~/ca.crt -H 'Origin: ${origin}' ${origin}/v1/session --json '{"ticket":"${ticket}"}'`,
    );
  });

  it('serves a NestJS application in the network of the cluster, and one on the host, over REST and NATS', async () => {
    const variables = ['DAS_URL', 'DAS_TOKEN', 'DAS_CA_FILE', 'NATS_URL', 'NATS_CREDS'].map((name) => `-e ${name}`);
    const run = `docker run -d --name on-host --network host --user 0 -v $HOME:$HOME:ro ${variables.join(' ')}`;
    const recipe = listCommands(guide, 'Connect a NestJS application');
    await engine.run([...recipe, `${run} das-node-examples node nest-client/dist/main.js`].join('\n'));
    await until('the application listens', async () => (await engine.shell('curl localhost:3000')).code === 0, waitMs);
    for (const port of [3000, 3001])
      for (const way of ['rest', 'nats']) {
        const submitted = await engine.run(`curl -sSf -X POST 'localhost:${port}/primes/${way}?blocks=10'`);
        const { id } = JSON.parse(submitted) as { id: string };
        expect(await engine.run(`curl -sSf localhost:${port}/primes/${id}`)).toBe('{"primes":78498}');
      }
    await engine.run('docker rm --force on-host');
    expect(await engine.run('git status --porcelain --ignored')).toBe('!! .das/');
  });

  it(
    'runs a provider of that application in the sandboxes of the nodes',
    async () => {
      const photo = await createPhoto();
      await writeFiles(project, { 'photo.png': photo });
      const post = 'curl -sSf localhost:3001/thumbnails -H content-type:image/png --data-binary @.das/photo.png';
      await engine.run(`${post} -o .das/thumbnail.png`);
      expect(readFileSync(join(project, 'thumbnail.png')).equals(await makeThumbnail(photo, 64))).toBe(true);
    },
    waitMs,
  );

  it('leads from a missing module to its package', async () => {
    const [command = ''] = listCommands(guide, 'Add packages');
    await writeFiles(project, { 'job.py': 'import tiny_das\ndef map(n):\n    return n + tiny_das.ANSWER\n' });
    const failed = await engine.shell(command.replace(' --include requirements.txt', ''), { DAS_PROJECT: project });
    expect(failed.stderr).toMatch(/hint: .*provides tiny_das into a file requirements.txt.*--include/);

    await writeFiles(project, { 'requirements.txt': 'tiny-das\n' });
    expect(await engine.run(command, { DAS_PROJECT: project })).toBe('42\n43\n44');
  });

  it('ranks like a serial loop while the leader is killed, and links to the trace', async () => {
    const asked = engine.run(ask);
    const running = await waitForRunningJob(1);
    const leader = (await listNodes()).nodes.find((node) => node.leader)!.name;
    await engine.run(`${compose} kill ${leader}`);
    expect((await readJson<JobView>(`job ${running.id}`)).finishedAt).toBeUndefined();

    const { ranking, dashboard, trace } = JSON.parse(await asked) as {
      ranking: unknown[];
      dashboard: string;
      trace: string;
    };
    const python = `${compose} run --rm --no-deps -v $PWD/examples/das-quality:/job:ro -w /job app-setup python3`;
    expect(ranking).toEqual(JSON.parse(await engine.run(`${python} -c '${serialLoop}'`)));
    expect(ranking).toHaveLength(100);
    expect(dashboard).toBe(`https://127.0.0.1:8081/#/jobs/${running.id}`);
    await until(
      'the trace has all parts, and shows the work of several nodes',
      async () => {
        const { stdout } = await engine.shell(`curl -s ${trace.replace('/trace/', '/api/traces/')}`);
        const nodes = new Set(stdout.match(/(?<="operationName":"map [^"]* on )[\w-]+/g));
        return nodes.size > 1 && /"das.parts.omitted","type":"\w+","value":"?0\b/.test(stdout);
      },
      waitMs,
    );
  });

  it('shows that a worker has left after it was scaled down', async () => {
    await engine.run(`${compose} up --wait --no-deps --scale worker=0 worker`, env);
    const findWorker = async () => (await listNodes()).nodes.find(({ role }) => role === 'worker');
    await until('the worker has left', async () => (await findWorker())?.state === 'left');
  });
});

describe('the shop of the guides to NestJS', () => {
  const [start = ''] = listCommands(guide, 'Run your own jobs');
  const shop = new Shop();
  const database = 'postgres://postgres:secret@$(docker exec shop-db hostname -i)/postgres';

  // The database of the shop is a further container in the network of the cluster.
  beforeAll(async () => {
    await shop.build(1);
    await engine.run(start);
    await writeFiles(join(shop.folder, 'db'), {
      password: 'secret',
      'empty.sql': '',
      hba: 'host all all all md5\nlocal all all trust',
    });
    await engine.run(`docker run -d --name shop-db --network clone_default -v ${shop.folder}/db:/docker-entrypoint-initdb.d:ro \
      -e POSTGRES_PASSWORD_FILE=/docker-entrypoint-initdb.d/password postgres:17 postgres -c hba_file=/docker-entrypoint-initdb.d/hba`);
    await until('the database listens', async () => (await engine.shell(`psql ${database} -c ''`)).code === 0, waitMs);
  }, waitMs);
  afterAll(() => engine.run('docker rm --force --volumes shop-db; docker compose down --volumes --timeout 1'));

  it(
    'runs on the host, and saves its rows in the containers',
    async () => {
      const prepare = [
        ...listCommands(guide, 'Connect a NestJS application').slice(0, 2),
        `export PORT=3000 DATABASE_URL=${database} PATH=${dirname(process.execPath)}:$PATH`,
        `cd ${shop.folder}`,
      ];
      const addresses = await expectImport((lines) => engine.run(prepare.join('\n') + lines));
      const nodes = await engine.run(
        'for node in node-1 node-2 node-3 worker; do docker compose exec -T $node hostname -i; done',
      );
      expect(addresses).not.toEqual([]);
      expect(nodes.split('\n')).toEqual(expect.arrayContaining(addresses));
    },
    waitMs,
  );
});

describe('an upgrade', () => {
  const project = join(engine.home, 'payments');
  const run = (text: string) => engine.run(text, { DAS_NODE_PROCESSES: 'single', DAS_PROJECT: project });
  const das = (words: string) => run(`docker compose run --rm das ${words}`);
  /** A payment takes longer than the 10 s after which Docker kills a container by default. */
  const bank = `const paid = [];
    http.createServer(({ url }, reply) => {
      if (url === '/') return reply.end(JSON.stringify(paid));
      paid.push(Number(url.slice(1)));
      setTimeout(() => reply.end(), 20000);
    }).listen(8000)`;
  const listPayments = async () => JSON.parse(await run('curl -s localhost:8000')) as number[];
  const listContainers = async () => (await run('docker compose ps --quiet node-1 node-2 node-3 worker')).split('\n');

  beforeAll(async () => {
    await writeFiles(project, { 'pay.mjs': `export const map = (n) => fetch('http://bank:8000/' + n).then(() => n);` });
    await run(`docker compose up --wait
      docker run --detach --rm --name bank --network clone_default -p 8000:8000 das-node node -e "${bank}"`);
  }, waitMs);
  afterAll(() => run('docker rm --force bank; docker compose down --volumes --timeout 1'));

  it(
    'replaces all nodes during payments, and repeats none',
    async () => {
      const before = await listContainers();
      await run(`printf 'FROM das-node\\nLABEL release=next' | docker build -t das-node -`);
      const job = await das('run pay.mjs --range 0:12 --network --detach');
      await until('payments have begun', async () => (await listPayments()).length > 1, waitMs);
      await run('docker compose up --wait');

      expect((await listContainers()).filter((id) => before.includes(id))).toEqual([]);
      expect(`${await das(`results ${job} --follow`)}\n`).toBe(lines(12, (n) => n));
      expect((await listPayments()).toSorted((a, b) => a - b)).toEqual(Array.from({ length: 12 }, (_, n) => n));
    },
    waitMs,
  );
});

describe('the separate services', () => {
  const [start = '', status = ''] = listCommands(guide, 'Give each service its own container');
  const compose = 'docker compose -f infra/compose/services.yml';
  const { das, readJob, listNodes } = useCluster(compose);
  const waitForStatus = (...patterns: RegExp[]) =>
    until(
      `the status has ${patterns.join(', ')}`,
      async () => {
        const { stdout } = await engine.shell(status);
        return patterns.every((pattern) => pattern.test(stdout));
      },
      waitMs,
    );

  beforeAll(async () => {
    await engine.run(
      `printf 'FROM das-node\\nUSER root\\nRUN ln -s /bin/echo /usr/bin/only-here\\nUSER node' | docker build -t my-executor -`,
    );
    await engine.run(start, { DAS_EXECUTOR_IMAGE: 'my-executor' });
  }, waitMs);
  afterAll(() => engine.run(`${compose} down --volumes --timeout 1`));

  it('run a job with the image of the executor, while one of two stores is killed', async () => {
    await waitForStatus(/^results-store +2 +0 +results-store-\w+, /m, /^executor +2 +0 /m, /^election +1 +0 +node-1$/m);
    const output = das(`run --range 0:200 --command 'sleep 1; only-here {}'`);
    await until(
      'results are stored',
      async () => (await readJob().catch(() => undefined))?.items.committed || undefined,
      waitMs,
    );
    await engine.run(`docker kill $(${compose} ps --quiet results-store | head -n 1)`);
    expect((await readJob()).finishedAt).toBeUndefined();

    expect(`${await output}\n`).toBe(lines(200, (n) => n));
    await waitForStatus(/^results-store +1 +1 .*; lost on /m);
  });

  it(
    'show no failure after the lost store is removed, and all containers are replaced',
    async () => {
      const [, lost] = /run `das (node remove \S+)`/.exec(await engine.run(status))!;
      await das(lost!);
      // A running cluster would lose NATS before its replicas have left, so the guide stops it first.
      await engine.run(`${compose} stop`);
      await engine.run(`${start} --force-recreate`);
      await engine.run(`${compose} down`);
      await engine.run(start);
      await waitForStatus(/^results-store +2 +0 /m, /^executor +2 +0 /m);
      expect((await listNodes()).nodes.filter(({ state }) => state === 'dead')).toEqual([]);
      await das('doctor');
    },
    waitMs,
  );
});
