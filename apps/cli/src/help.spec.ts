import { optionFields } from '@das/contracts';
import { StubCluster } from './testing/stub-cluster.js';

describe('a person who wants to pause a job', () => {
  const stub = StubCluster.forTests();

  it.each(['pause 7', 'resume 7', 'set 7 pause', 'set 7 paused=true'])('gets the command from das %s', async (line) =>
    expect(await stub.das(line.split(' '))).toMatchObject({
      code: 2,
      err: expect.stringContaining('`das set 7 concurrency=0`'),
    }),
  );
});

describe('das run --help', () => {
  const stub = StubCluster.forTests();
  const readHelp = async (command: string): Promise<string> => (await stub.das([command, '--help'])).out;
  const listFlags = (text: string): string[] => text.match(/(?<=^ {2})--[\w-]+/gm) ?? [];

  it('shows eleven common options first, and the others in groups', async () => {
    const [common = '', ...others] = (await readHelp('run')).split('\n\n').filter((part) => listFlags(part).length > 0);
    expect(common).toMatch(/^Common options:/);
    expect(listFlags(common)).toHaveLength(11);
    expect(others.map((part) => part.split(':')[0])).toEqual([
      'Input',
      'Code',
      'Results',
      'Failures',
      'Scheduling',
      'Resource limits',
    ]);
  });

  it.each(['run', 'retry', 'sync'])('has every option of the schema, like das %s', async (command) =>
    expect(listFlags(await readHelp(command))).toEqual(expect.arrayContaining(optionFields.map(({ flag }) => flag))),
  );

  it.each([
    '--retries <n> number of retries of a failed item, 0 to 100 (default: 2; a command in place is retried only after a crash)',
    'if it has not ended, 1s to 30d (default: none)',
    '--network allow a sandbox job to use the network of the nodes (default: only jobs in place have the network)',
  ])('states the range and the default: %s', async (text) =>
    expect((await readHelp('run')).replace(/\s+/g, ' ')).toContain(text),
  );
});
