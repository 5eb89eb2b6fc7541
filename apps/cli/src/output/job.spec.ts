import type { JobView } from '@das/contracts';
import { createNodeStatistics } from '../testing/node-statistics.js';
import { view } from '../testing/stub-cluster.js';
import { formatJob, formatNextSteps, formatOutcome } from './job.js';

const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
const job = {
  id: 'j-1',
  name: 'job.py',
  state: 'running',
  generation: 1,
  contact: 'node-1',
  functions,
  openParts: 0,
  items: { total: 1, final: true, committed: 0, failed: 0 },
  createdAt: 'today',
} as unknown as JobView;

describe('das job', () => {
  it('does not claim that a retry ran all items', () =>
    expect(formatOutcome({ ...job, state: 'succeeded', keptItems: 5 })[0]).toMatch(/ \(5 kept\)$/));

  it('prints the limits that the user set, with the names of the options', () => {
    const limits = { memoryBytes: 512 * 2 ** 20, cpuMs: 60_000, processes: 64 };
    expect(formatJob({ ...job, limits })).toContain('limits      memory 512 MiB, cpu-time 1 min 00 s, processes 64');
    expect(formatJob(job)).not.toContain('limits');
  });

  it('names the machines, and counts kept items for none of them', () => {
    const nodeStatistics = createNodeStatistics({ 'node-1': 1, m2: 12 });
    const text = formatJob(
      { ...job, nodeStatistics, keptItems: 6, items: { ...job.items, committed: 19 } },
      undefined,
      true,
    );
    expect(text).toMatch(/19 done \(6 kept\)[^]*machines {4}this machine: 1 item\n {12}m2: 12 items\n/);
  });

  it('uses the same names for a failure', () => {
    const failure = { code: 'COMMAND_FAILED', message: 'no', item: 0, node: 'node-1' };
    const failed = view('failed', { failure, nodeStatistics: createNodeStatistics({ 'node-1': 0, m2: 1 }) }) as JobView;
    expect(formatOutcome(failed, true).join()).toMatch(/1 item succeeded \(this machine 0, m2 1\).*on this machine/);
  });

  it('prints the sandbox mode if it was not the full sandbox, also with the outcome of the job', () => {
    const none = 'no sandbox (DAS_SANDBOX=none)';
    expect(formatJob({ ...job, sandboxes: ['none'] })).toContain(`sandbox     ${none}`);
    expect(formatJob(job)).not.toContain('sandbox');
    for (const state of ['succeeded', 'failed'] as const) {
      const [warning] = formatOutcome({ ...job, state, sandboxes: ['landlock', 'none'] }).slice(-1);
      const weaker = 'a weaker sandbox that hides /proc (landlock; docs/reference/security.md)';
      expect(warning).toBe(`warning: some work of the job ran with ${weaker}, and with ${none}`);
      expect(formatOutcome({ ...job, state }).join()).not.toContain('sandbox');
    }
  });

  it('prints the address of the trace, or else its ID', () => {
    expect(formatJob({ ...job, traceId: 'ab' })).toContain('trace       ab');
    expect(formatJob({ ...job, traceId: 'ab', traceUrl: 'http://j/trace/ab' })).toContain(
      'trace       http://j/trace/ab',
    );
  });

  it('says that the trace of a job exists only after its end', () => {
    const traced = { ...job, traceId: 'ab', traceUrl: 'http://j/trace/ab' };
    expect(formatJob({ ...traced, state: 'running' })).toContain('/trace/ab (not there until the job has ended)');
    expect(formatJob({ ...traced, state: 'failed' })).not.toContain('not there');
  });

  it('prints the virtual environment', () =>
    expect(formatJob({ ...job, venv: '/srv/green' })).toContain('venv        /srv/green'));
});

it.each([
  [2, 1, ["2 of 3 items succeeded; to get their files: das files j-1 --output-dir 'my obj'", 'das retry']],
  [1, 2, ['das failures', '1 of 3 items succeeded']],
  [0, 1, ['das logs', 'das retry']],
])('a job with files has two next steps after %i successes and %i failures', (committed, failed, steps) => {
  const items = { total: 3, final: true, committed, failed };
  expect(formatNextSteps({ ...job, outputFiles: true, items }, 'my obj')).toEqual(
    steps.map((step) => expect.stringContaining(step)),
  );
});

it('copies no text of a node into the command that continues a job', () => {
  const failure = { code: 'REMOTE_REFUSED', message: 'an item reads a', hint: "To send it, add --include ~/'my refs'" };
  const items = { total: 3, committed: 0, failed: 1, final: true };
  expect(formatNextSteps({ ...job, items, failure }).at(-1)).toMatch(/das retry j-1$/);
});

const failure = { code: 'ITEM_RAISED', message: 'KeyError' };
const listHints = (job: Partial<JobView>): string[] =>
  formatOutcome(view('failed', { failure, ...job }) as JobView).filter((line) => line.includes('hint:'));

describe('the hint about the sandbox', () => {
  it.each(['ITEM_RAISED', 'SCRIPT_IMPORT', 'COMMAND_FAILED'])('follows the failure %s of a sandbox job', (code) =>
    expect(listHints({ failure: { ...failure, code, traceback: 'line 1' } })).toEqual([
      expect.stringContaining('add --include FILE'),
    ]),
  );

  it('follows the number of failed items, and does not lead to a mode that the cluster may refuse', () => {
    const items = { total: 3, final: true, committed: 0, failed: 3 };
    const hints = listHints({
      items,
      failure: { ...failure, traceback: 'line 1', hint: '3 items failed; this is the first' },
    });
    expect(hints).toEqual([expect.stringContaining('3 items failed'), expect.stringContaining('add --include FILE')]);
    expect(hints[1]).not.toContain('--no-sandbox');
  });

  it('does not replace another hint', () =>
    expect(listHints({ failure: { ...failure, hint: 'rename it' } })).toEqual(['  hint: rename it']));

  it.each<[string, Partial<JobView>]>([
    ['a workspace job', { workspace: 'a'.repeat(64) }],
    ['a failure of the cluster', { failure: { ...failure, code: 'NODE_NONE_FITS' } }],
  ])('is omitted for %s', (_, job) => expect(listHints(job)).toEqual([]));
});

it('marks the hint of a node, and lets no text of a failure begin a line or control the terminal', () => {
  const text = 'a\nnote: b\u001b[G';
  const forged = { ...failure, node: 'lab', message: text, itemText: text, traceback: text, hint: text };
  const shown = formatOutcome(view('failed', { failure: forged }) as JobView).join('\n');
  expect(shown).not.toMatch(/^ {0,2}note:|[^\P{Cc}\n]/mu);
  expect(shown).toContain('  hint: [lab] a note: b');
});
