// @tier ci
// The job ranks all answers of a query, or fails with the reason.
import { needs } from '@das/testing/run';
import { ask, replay } from './ask.js';
import { createCount, cutStream, listAnswers, rankSerially, readCase, recordings } from './cases.js';
import { ReplayServer, type Step } from './replay-server.js';

needs('websocket-client');

/** The errors by the name of the case. All other cases must give a ranking. */
const errors: Readonly<Record<string, RegExp>> = {
  'invalid MeTTa': /has failed.*MettaParser error/s,
  'MeTTa with the default parameters': /has failed.*Invalid token/s,
  'unknown parameter': /has failed.*Unknown parameter/,
  cancelled: /was cancelled/,
  count_flag: /answers without MeTTa: \["14"\]/,
  'the same query, counted': /answers without MeTTa: \["1002"\]/,
  'without populate_metta_mapping': /answers without MeTTa/,
  max_answers: /incomplete.*has sent 3 answers, but has counted 14 and then 14/,
  '1,002 long answers, of which 1,000 are lost': /incomplete.*has sent 2 answers, but has counted 1002 and then 1002/,
  'the query engine is down, and the socket never ends': /no message for 0.1 s. Check that its query engine runs/,
  'and with three clauses': /has failed.*more than 1 toplevel/s,
  'or with three clauses': /has failed.*more than 1 toplevel/s,
  'no variable': /has failed.*not a valid pattern/s,
  'a percent sign in a string finds nothing': /cannot find "50% off", because a DAS server replaces each % with \$/,
};

const queries = Object.entries(recordings).flatMap(([file, cases]) =>
  Object.entries(cases)
    .filter(([, [first]]) => first !== undefined && 'status' in first && first.status === 202)
    .map(([name]) => [file, name] as const),
);

it.each(queries)('%s, "%s": the job gives the ranking of a serial loop, or a clear error', async (file, name) => {
  const { query, start, stream } = readCase(file, name);
  const outcome = await replay(query, [...start, stream], stream.close ? {} : { timeout_s: 0.1 }, true);
  const error = errors[name];
  const stderr = file === '1.2.0' ? expect.stringMatching(/^warning: Answers can be missing/) : '';
  if (error) expect(outcome).toEqual({ error: expect.stringMatching(error), stderr: '' });
  else expect(outcome).toEqual({ answers: rankSerially(listAnswers([stream])), stderr });
});

describe('14 answers', () => {
  const { query, start, stream } = readCase('master', 'all similarities');
  const createCounts = (counts: readonly number[]) =>
    counts.flatMap((count, index) => createCount(query, count, `exec-${index}`));
  const replayWith = (...steps: Step[]) => replay(query, [start[0], stream, ...steps]);

  it.each([[[13]], [[15, 14]], [[15, 13]]])('are ranked with a warning if the counts are %j', async (counts) => {
    await using server = await ReplayServer.start([start[0], stream, ...createCounts(counts)]);
    const stderr = expect.stringMatching(`^warning: .*changed.*has counted ${counts.join(' and then ')}\\.`);
    expect(await ask(server.url, query)).toEqual({ answers: listAnswers([stream]), stderr });
    expect(server.requests).toHaveLength(1 + counts.length);
  });

  it('are refused if both counts are higher', async () => {
    expect((await replayWith(...createCounts([16, 15]))).error).toContain('has counted 16 and then 15');
  });

  const [request, counted] = createCount(query, 14);
  describe.each([
    ['is refused', [{ ...request, status: 503 }]],
    ['breaks off', [request, cutStream(counted, 1)]],
  ])('whose first count %s', (_, failure) => {
    it('depend on the second count', async () => {
      expect(await replayWith(...failure, ...createCounts([14]))).toEqual({
        answers: listAnswers([stream]),
        stderr: '',
      });
      expect((await replayWith(...failure, ...createCounts([15]))).error).toContain('has counted 15.');
    });

    it('are refused without any count', async () => {
      expect(await replayWith(...failure)).toHaveProperty('error');
    });
  });

  it.each([
    [1, 100],
    [2, 10],
    [3, 1],
    [9, 1],
  ])('travel in attempt %i in bundles of %i', async (attempt, size) => {
    await using server = await ReplayServer.start([...start, stream]);
    await ask(server.url, query, { attempt });
    expect(server.requests[0]).toMatchObject({ params: { max_bundle_size: size } });
  });
});
