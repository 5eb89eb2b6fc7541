// @tier release
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { serviceNames } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { needsCluster, patientDetectors, repository, userHome } from '../support/harness.js';
import { findProcesses, signalAll } from '../support/processes.js';
import { until } from '../support/until.js';

needsCluster();

const testMs = 600_000;
/** Time for Nx to check the build, and for the service to start (ms). */
const startMs = 300_000;
const clone = createTestFolder();
/** Every process of `nx serve` inherits this variable. */
const mark = { SERVED_CLONE: clone };
const env = { ...process.env, ...userHome, ...patientDetectors };
const listServeProcesses = (): number[] => findProcesses('environ', `SERVED_CLONE=${clone}\0`);

/** Copies the built clone, because Nx, the compiler and the edit write to it. The copy shares only the packages of others. */
function copyClone(): void {
  const copied = readdirSync(repository).filter((name) => !['node_modules', '.git', '.nx', '.ci'].includes(name));
  execFileSync('cp', ['-a', ...copied, clone], { cwd: repository });
  mkdirSync(join(clone, 'node_modules'));
  for (const name of readdirSync(join(repository, 'node_modules'))) {
    const paths = [join(repository, 'node_modules', name), join(clone, 'node_modules', name)] as const;
    // This folder has relative links to the projects, which then lead to the copy.
    if (name === '@das') execFileSync('cp', ['-a', ...paths]);
    else symlinkSync(...paths);
  }
}

/** Runs `npx nx serve` in its own process group, as a terminal does. Resolves when it has printed its instructions. */
async function serve(service: string) {
  const nx = startProcess(['setsid', 'npx', 'nx', 'serve', service], clone, { ...env, ...mark });
  // The service writes its log to the standard error.
  const waitForOutput = (pattern: RegExp): Promise<RegExpExecArray> =>
    until(
      `nx prints ${pattern}`,
      async () => {
        if (nx.child.exitCode !== null) throw new Error(`nx has exited: ${nx.stdout()}${nx.stderr()}`);
        return pattern.exec(nx.stdout() + nx.stderr()) ?? undefined;
      },
      startMs,
    );
  const [command, home = ''] = await waitForOutput(/node \S+ --home (\S+) run .*(?=\r?\n)/);
  return {
    home,
    waitForOutput,
    runJob: () => startProcess(['sh', '-c', command], createTestFolder(), env).ended,
    pressCtrlC: () => process.kill(-nx.child.pid!, 'SIGINT'),
  };
}

async function expectCleanStop({ home, pressCtrlC }: Awaited<ReturnType<typeof serve>>): Promise<void> {
  expect(existsSync(home)).toBe(true);
  pressCtrlC();
  await until('all processes have exited', async () => listServeProcesses().length === 0);
  expect(existsSync(home)).toBe(false);
}

beforeAll(copyClone, testMs);
afterEach(() => signalAll(listServeProcesses(), 'SIGKILL'));

// The last test serves the election.
it.each(serviceNames.filter((name) => name !== 'election'))(
  'nx serve %s runs a job with the printed command, and Ctrl-C leaves nothing behind',
  async (service) => {
    const served = await serve(service);
    await served.waitForOutput(new RegExp(`${service} is up`));
    expect(await served.runJob()).toMatchObject({ code: 0, stdout: 'hello\n' });
    await expectCleanStop(served);
  },
  testMs,
);

it(
  'nx serve election restarts after an edit of its source, runs a job, and Ctrl-C leaves nothing behind',
  async () => {
    const served = await serve('election');
    await served.waitForOutput(/Watching for file changes/);
    appendFileSync(join(clone, 'apps/election/src/service.ts'), "console.error('the edited code runs' as string);\n");
    await served.waitForOutput(/the edited code runs[^]*election is up/);
    expect(await served.runJob()).toMatchObject({ code: 0, stdout: 'hello\n' });
    await expectCleanStop(served);
  },
  testMs,
);
