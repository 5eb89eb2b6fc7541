import { text } from 'node:stream/consumers';
import type { ProcessIo } from '../process-io.js';
import { buildProgram } from '../program.js';
import { StubCluster } from '../testing/stub-cluster.js';
import { listSubcommands } from './command-tree.js';

describe('the commands', () => {
  const stub = StubCluster.forTests();
  const das = (line: string) => stub.das(line.split(' '));
  const listNames = () => listSubcommands(buildProgram({} as ProcessIo, '0')).map((command) => command.name());

  it('have fewer than 28 names', () => expect(listNames().length).toBeLessThan(28));

  it('are all on the one screen that das prints without arguments', async () => {
    const { code, out, err } = await stub.das([]);
    const lines = out.trimEnd().split('\n');
    expect({ code, err, lines: lines.filter((line) => line.length > 80) }).toEqual({ code: 0, err: '', lines: [] });
    expect(lines.length).toBeLessThan(24);
    expect(out.split(/\s+/)).toEqual(expect.arrayContaining(listNames()));
  });

  it.each([
    ['backup file', 'cluster backup'],
    ['bakup', 'cluster backup'],
    ['stauts', 'status'],
    ['set 7', 'job set or das config set'],
    ['leader', 'status'],
    ['server replace m2', 'node replace'],
    ['gossip keys list', 'cluster rotate-keys gossip'],
    ['authority rotate', 'cluster rotate-keys all'],
    ['whoami', 'status'],
    ['members --wide', 'nodes --wide'],
    ['sample', 'run --sample'],
    ['stop', 'cancel last or das down'],
    ['retry', 'retry last'],
    ['wc ::: a', 'run wc ::: a'],
    ['rm ::: a', 'run rm ::: a'],
    ['uv run x.py ::: a', 'run uv run x.py ::: a'],
    ['kill j-7', 'cancel j-7'],
    ['gzip -k', 'run gzip -k'],
    ['rnu wc ::: a', 'run wc ::: a'],
    ['job.py --range 0:3', 'run job.py --range 0:3'],
    ['-S m2 run wc ::: a', 'run -S m2 wc ::: a'],
  ])('answer das %s with das %s', async (line, meant) =>
    expect(await das(line)).toMatchObject({ code: 2, err: expect.stringContaining(`did you mean das ${meant}?`) }),
  );

  it.each(['run --host m2 wc ::: a', 'run job.py --hosts=m2', 'retry last --on m2'])(
    'answer das %s with -S',
    async (line) => expect((await das(line)).err).toMatch(/did you mean -S HOST\?\n\(run/),
  );

  it.each(['--help', 'run --help'])('begin das %s like das run -h', async (line) => {
    const readStart = async (typed: string) => (await das(typed)).out.split('\n', 10).join('\n');
    expect(await readStart(line)).toBe(await readStart('run -h'));
    expect(await readStart(line)).toMatch(/-S lab1.*SSH.*\{\/\.\}/s);
  });

  it.each([
    ['pause', { concurrency: 2 }, 0],
    ['resume', { concurrency: 2 }, 2],
    ['resume', {}, null],
  ])('%s a job that has the options %j', async (word, options, concurrency) => {
    const job = JSON.stringify({ id: 'j-1', options });
    let sent: unknown;
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(job);
    stub.routes['PATCH /v1/jobs/j-1'] = (request, response) =>
      void text(request).then((body) => {
        sent = JSON.parse(body);
        response.end(job);
      });
    expect({ code: (await das(`job ${word} j-1`)).code, sent }).toEqual({ code: 0, sent: { concurrency } });
  });

  it('refuse das job set 7 paused=true', async () =>
    expect(await das('job set 7 paused=true')).toMatchObject({
      code: 2,
      err: expect.stringContaining('`das job pause 7`'),
    }));
});
