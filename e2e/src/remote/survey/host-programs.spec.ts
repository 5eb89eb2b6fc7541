// @tier release
// The survey on a host that uses its own programs. The release tier runs two tasks, and `node tools/survey.mjs --host-programs` runs all.
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { machineForTests } from '../../pages/machine.js';
import { repository } from '../../support/harness.js';
import { TwoMachines } from '../../support/two-machines.js';
import { ProgramHost } from './program-host.js';
import { programMsMax, reportRow, runLine, runSerially, selectPrograms } from './runs.js';

// The runner installs only the needs that a file spells out.
needs('mount', 'iproute', 'bubblewrap', 'ssh', 'sshd', 'curl', 'pytest');

const guide = readFileSync(join(repository, 'docs/guides/cluster/host-programs.md'), 'utf8');
const machines = new TwoMachines();
const host = new ProgramHost();
const disk = createTestFolder();

beforeAll(() => machines.make());
const openTerminal = machineForTests('das up --nodes 1 --detach', { network: machines.first, home: '/home/ada' });
beforeAll(() => host.start(machines.second, machines.secondAddress, statSync(openTerminal().folder).uid));
afterAll(() => host.stop());
afterAll(() => machines.remove());

it.each(selectPrograms(['curl', 'pytest with conftest.py']))(
  '%s equals the serial loop, fails, or differs in a way that the guide names',
  async (title, program) => {
    const terminal = openTerminal();
    const serial = await runSerially(terminal, program, machines.firstAddress, disk);
    const writes = (program.writesOnHost ?? []).map((path) => `--write ${path}`).join(' ');
    // Without local slots, no item can fall back, so nothing hides a difference.
    async function run(flags: string) {
      const line = `das run --host-programs -S '0/:,1/${host.login}' ${writes} ${flags} '${program.command}' ::: a b`;
      const { result, notes } = await runLine(terminal, program, line);
      const failure = result.code === 0 ? 'differs' : 'fails';
      return { outcome: isDeepStrictEqual(result, serial) ? 'equal' : failure, result, notes };
    }
    const first = await run('');
    const settings = /^~\S+$/.exec(program.settings ?? '')?.[0];
    const flags = first.outcome === 'equal' || settings === undefined ? '' : `--include ${settings}`;
    const last = flags === '' ? first : await run(flags);
    const reason = last.outcome === 'fails' ? (program.failsOnHost?.exec(last.notes)?.[0] ?? last.notes) : '';
    reportRow({
      program: title,
      writes,
      'first run': first.outcome,
      flag: flags,
      'with it': flags && last.outcome,
      reason,
    });

    // The second run shows that the missing settings were the only cause.
    if (first.outcome === 'differs') expect(guide).toContain('The settings in your home do not travel');
    if (program.failsOnHost === undefined) expect(last).toMatchObject({ outcome: 'equal', result: serial });
    else expect(last).toMatchObject({ outcome: 'fails', notes: expect.stringMatching(program.failsOnHost) });
  },
  programMsMax,
);
