// @tier ci
// The job ranks all answers of a query, or fails with the reason.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import type { RecordedAnswer } from '../../../examples/das-server/src/testing/recordings.js';
import { ask, replay } from './ask.js';
import {
  createCount,
  cutStream,
  editStep,
  listAnswers,
  longCase,
  rankSerially,
  readCase,
  recordings,
} from './cases.js';
import { ReplayServer } from './replay-server.js';
import { startStandIn } from './stand-in.js';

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
  if (error) expect(outcome).toEqual({ error: expect.stringMatching(error), stderr: expect.any(String) });
  else expect(outcome).toEqual({ answers: rankSerially(listAnswers([stream])), stderr });
});

describe('14 answers', () => {
  const { query, start, stream } = readCase('master', 'all similarities');
  const request = start.at(-1)!;
  const createCounts = (counts: readonly number[]) =>
    counts.flatMap((count, index) => createCount(query, count, `exec-${index}`));
  /** Returns the size of the bundles of each request, or `count`. */
  const listRequests = ({ requests }: ReplayServer) =>
    (requests as { params: { max_bundle_size?: number } }[]).map(({ params }) => params.max_bundle_size ?? 'count');

  it.each([[[13]], [[15, 14]], [[15, 13]]])('are ranked with a warning if the counts are %j', async (counts) => {
    await using server = await ReplayServer.start([request, stream, ...createCounts(counts)]);
    const stderr = expect.stringMatching(`^warning: .*changed.*has counted ${counts.join(' and then ')}\\.`);
    expect(await ask(server.url, query)).toEqual({ answers: listAnswers([stream]), stderr });
    expect(listRequests(server)).toEqual(['count', 1_000, ...counts.slice(1).map(() => 'count')]);
  });

  it('are refused if each count is higher, after smaller and smaller bundles', async () => {
    await using server = await ReplayServer.start([request, stream, ...createCounts([16, 15])]);
    expect((await ask(server.url, query)).error).toContain('has counted 15 and then 15');
    expect(listRequests(server)).toEqual(['count', ...[1_000, 100, 10, 1].flatMap((size) => [size, 'count'])]);
  });

  const [count, counted] = createCount(query, 14);
  it.each([
    ['is refused', [{ ...count, status: 503 }]],
    ['breaks off', [count, cutStream(counted, 1)]],
  ])('are refused if their count %s', async (_, failure) =>
    expect(await replay(query, [request, stream, ...failure])).toHaveProperty('error'),
  );
});

describe('a knowledge base that grows', () => {
  const query = '(Similarity $a $b)';
  // Between two executions, it gains more than a bundle of 100.
  const growth = ['--grow', '250', '--latency', '500'];

  /** Expects each link of the start once. They have a text of `length` characters at the positions that `isLong` selects. */
  async function expectAll(count: number, length: number, isLong: (index: number) => boolean): Promise<void> {
    const names = Array.from({ length: count }, (_, index) => `"t${index}"`);
    const file = join(createTestFolder(), 'texts.metta');
    writeFileSync(
      file,
      names.map((name, at) => `(Similarity ${name} "${'x'.repeat(isLong(at) ? length : 1)}")`).join('\n'),
    );
    await using server = await startStandIn(['--metta', file, ...growth]);
    const { answers, error } = await ask(server.url, query);
    expect(error).toBeUndefined();
    const found = (answers as RecordedAnswer[]).map(({ assignment_metta: { a } }) => a!);
    expect(found.filter((name) => name.startsWith('"t')).sort()).toEqual(names.sort());
    expect(new Set(found).size).toBe(found.length);
  }

  it('gives all its answers', () => expectAll(2_500, 1, () => false));
  it('gives them if it gains more answers than a bundle has lost', () =>
    expectAll(1_200, 30_000, (index) => index < 100));
});

it('new answers do not make up for a lost last bundle', async () => {
  const { query, start, stream } = longCase;
  const full = editStep(
    { ...stream, messages: stream.messages.toSpliced(3, 1) },
    '"total_items":250',
    '"total_items":200',
  );
  const empty = editStep(
    { ...stream, messages: stream.messages.toSpliced(1, 3) },
    '"total_items":250',
    '"total_items":0',
  );
  const counts = [0, 150, 250].flatMap((count, index) => createCount(query, count, `exec-${index}`));
  const { answers } = await replay(query, [...counts, start.at(-1)!, empty, full, stream]);
  expect(answers).toEqual(listAnswers([stream]));
});
