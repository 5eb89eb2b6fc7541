import type { Alert, JobRow, NodeView } from '@das/contracts';
import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { StubCluster } from '../../testing/stub-cluster.js';
import type { Terminal } from '../../process-io.js';
import { renderTop } from './layout.js';

const node = (name: string) =>
  ({ name, state: 'alive', leader: name === 'node-1', slots: 2, running: 1, queued: 0, version: '1' }) as NodeView;
const job = (id: string, state: JobRow['state'], more: Partial<JobRow> = {}) =>
  ({ id, state, name: 'x.py', items: 10, done: 5, failed: 0, slots: 1, summary: '', createdAt: 1, ...more }) as JobRow;
const totals = { slots: { all: 4, busy: 2 }, jobs: { running: 1, waiting: 0 } };
const alert = { id: '1', code: 'DISK_FULL', text: 'the disk is nearly full', since: 1 } as Alert;

/** A terminal that records its output. `type` simulates a key press. */
class FakeTerminal implements Terminal {
  written = '';
  readonly modes: boolean[] = [];
  readonly input = Object.assign(new EventEmitter(), {
    setRawMode: (mode: boolean) => void this.modes.push(mode),
    resume: () => undefined,
    pause: () => undefined,
  }) as unknown as Terminal['input'] & EventEmitter;
  readonly output = Object.assign(new EventEmitter(), {
    columns: 60,
    rows: 10,
    write: (text: string) => {
      this.written += text;
      this.onWrite(text);
      return true;
    },
  }) as unknown as Terminal['output'] & EventEmitter;
  onWrite: (text: string) => void = () => undefined;
}

describe('das top', () => {
  const stub = StubCluster.forTests();
  let live: ServerResponse | undefined;
  const send = (event: string, data: object): void =>
    void live?.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);

  beforeEach(() => {
    stub.routes['GET /v1/live?watch=cluster%2Cjobs'] = (_, response) => {
      live = response;
      const ended = { ...alert, id: '2', text: 'long ago', until: 2 };
      send('cluster', { now: 1, ...totals, nodes: [node('node-2'), node('node-1')], alerts: [alert, ended] });
      send('jobs', { now: 1, rows: [job('j-old', 'failed'), job('j-now', 'running')] });
    };
  });

  it('prints the state once if there is no terminal', async () => {
    const { code, out } = await stub.das(['top']);
    expect(code).toBe(0);
    expect(out.split('\n').map((line) => line.trimEnd())).toEqual([
      '2 nodes, 2 of 4 slots busy  ·  1 job running, 0 waiting  ·  node-1 leads',
      '! DISK_FULL: the disk is nearly full',
      '',
      'NODE      STATE  SLOTS  BUSY  QUEUED  CPU  MEMORY  PARTS/S',
      'node-1 *  alive      2     1       0                     0',
      'node-2    alive      2     1       0                     0',
      '',
      'JOB    STATE    SLOTS  DONE  FAILED  TIME   NAME  SUMMARY',
      'j-now  running      1  50 %          0.0 s  x.py',
      'j-old  failed       1  50 %          0.0 s  x.py',
      '',
    ]);
  });

  it.each(['q', '\u0003'])('shows changes until the key %j is pressed, and then restores the terminal', async (key) => {
    const terminal = (stub.screen = new FakeTerminal());
    terminal.onWrite = (text) => {
      if (text.includes('j-now'))
        send('cluster', { now: 2, ...totals, nodes: [node('node-3')], gone: ['node-2'], alerts: [] });
      if (text.includes('node-3')) terminal.input.emit('data', key);
    };
    expect((await stub.das(['top'])).code).toBe(0);
    expect(terminal.modes).toEqual([true, false]);
    expect(terminal.written.startsWith('\u001b[?1049h')).toBe(true);
    expect(terminal.written.endsWith('\u001b[?1049l')).toBe(true);
    expect(terminal.written.split('\u001b[H').at(-1)).not.toContain('node-2');
    expect(terminal.input.listenerCount('data') + terminal.output.listenerCount('resize')).toBe(0);
  });
});

describe('renderTop', () => {
  const many = <T>(count: number, create: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => create(i));
  const view = {
    nodes: many(50, (i) => node(`node-${i}`)),
    jobs: many(50, (i) => job(`j-${i}`, 'running', { name: '\u001b[31mred' })),
    alerts: many(9, () => alert),
    totals: { slots: { all: 100, busy: 50 }, jobs: { running: 50, waiting: 0 } },
    isStoreAway: false,
  };

  it('fits into any terminal, and says what it omits', () => {
    for (let rows = 1; rows < 130; rows += 1) {
      const lines = renderTop(view, { columns: 50, rows });
      expect(lines.length).toBeLessThanOrEqual(rows);
      expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(50);
    }
    const lines = renderTop(view, { columns: 50, rows: 30 });
    expect(lines.filter((line) => line.startsWith('…'))).toEqual([
      '… 7 more alerts',
      '… 39 more nodes',
      '… 41 more jobs',
    ]);
  });

  it('also counts the open jobs that the server does not list', () => {
    const large = { ...view, totals: { ...view.totals, jobs: { running: 60, waiting: 700 } } };
    const lines = renderTop(large, { columns: 80, rows: 200 });
    expect(lines[0]).toContain('60 jobs running, 700 waiting');
    expect(lines.at(-1)).toBe('… 710 more jobs');
  });

  it('replaces control characters in names', () =>
    expect(renderTop(view, { columns: 200, rows: 60 }).join('\n')).not.toContain('\u001b'));
});
