import { join } from 'node:path';
import {
  listAnswers,
  readRecording,
  type RecordedAnswer,
  type RecordedRequest,
  recordingNames,
} from '../../../examples/das-server/src/testing/recordings.js';
import { repository } from '../support/harness.js';
import type { Step, Stream } from './replay-server.js';

export { listAnswers };

export const exampleFolder = join(repository, 'examples/das-quality');
export const recordings = Object.fromEntries(recordingNames.map((name) => [name, readRecording(name)]));

/** A recorded query. */
export interface Case {
  readonly query: string;
  /** All other steps that the job needs. The first one is its first request, which counts the answers. */
  readonly start: readonly [RecordedRequest, ...Step[]];
  readonly stream: Stream;
}

/** Returns a copy of a step in which one text of its JSON is replaced. */
export const editStep = <S extends Step>(step: S, from: string, to: string): S =>
  JSON.parse(JSON.stringify(step).replace(from, () => to)) as S;

export const defaultParameters = recordings['1.2.0']!['default parameters']![0] as RecordedRequest;
/** The parameters of release 1.2.0 after the two recorded `set` commands. */
export const mettaParameters = ['use_metta_as_query_tokens', 'populate_metta_mapping'].reduce(
  (step, name) => editStep(step, `${name}: false`, `${name}: true`),
  defaultParameters,
);

/** Returns the request of master. Unlike the client of the recordings, the job must not rely on the server's defaults. */
const createRequest = (query: string, isCount = false) => ({
  command: 'query',
  params: {
    query: { syntax: 'metta', tokens: [query] },
    use_metta_as_query_tokens: true,
    populate_metta_mapping: true,
    max_answers: 0,
    count_flag: isCount,
  },
});

/** Returns the recorded exchange of a count, for another query and another result. `id` is the ID of its execution. */
export function createCount(query: string, count: number, id = 'exec-count'): [RecordedRequest, Stream] {
  const recorded = JSON.stringify(recordings['lost-answers']!['the same query, counted']);
  const edited = recorded.replaceAll('1002', String(count)).replaceAll(/exec-\w{32}/g, id);
  const [request, stream] = JSON.parse(edited) as [RecordedRequest, Stream];
  return [{ ...request, request: createRequest(query, true) }, stream];
}

/** The number of answers that the knowledge base had, for the cases in which fewer were sent. */
const trueCounts: Readonly<Record<string, number>> = {
  max_answers: 14,
  '1,002 long answers, of which 1,000 are lost': 1_002,
};

/** Returns the ID of the execution of a stream. */
export const getExecutionId = ({ websocket }: Stream): string => websocket.split('/').at(-1)!;

/** Returns a recorded case. `parameters` are the successive replies of release 1.2.0 to the command `get`. */
export function readCase(version: string, name: string, parameters = [mettaParameters]): Case {
  const exchanges = recordings[version]![name]!;
  const first = exchanges[0] as RecordedRequest;
  const stream = exchanges.find((exchange) => 'websocket' in exchange)!;
  if (version !== '1.2.0') {
    const query = (first.request as ReturnType<typeof createRequest>).params.query.tokens.join(' ');
    const count = createCount(query, trueCounts[name] ?? listAnswers([stream]).length);
    return { query, start: [...count, { ...first, request: createRequest(query) }], stream };
  }
  const query = (first.request as { command_text: string }).command_text;
  const refusal = recordings[version]!['the request of master']![0] as RecordedRequest;
  return { query, start: [{ ...refusal, request: createRequest(query, true) }, ...parameters, first], stream };
}

/** Its messages are the status `running`, three chunks, and the status `completed`. */
export const longCase = readCase('master', '250 answers, from another knowledge base');

export const engineDownCase = readCase('engine-down', 'the query engine is down, and the socket never ends');

/** Returns a stream that ends after `count` messages. Without a fault, it closes normally. */
export const cutStream = (stream: Stream, count: number, fault?: Stream['fault']): Stream => ({
  ...stream,
  messages: stream.messages.slice(0, count),
  ...(fault && { fault }),
});

/** Returns a stream of master with its answers in another order, as a second query has them. */
export function rotateAnswers(stream: Stream, count: number): Stream {
  const rotated = structuredClone(stream);
  const answers = listAnswers([stream]);
  answers.push(...answers.splice(0, count));
  for (const { params } of rotated.messages) params?.answers?.splice(0, 100, ...answers.splice(0, 100));
  return rotated;
}

function compareLetters(one: string, other: string): number {
  const letters = [...new Set(one + other)];
  return letters.filter((letter) => one.includes(letter) && other.includes(letter)).length / letters.length;
}

/** Ranks answers whose names are all in quotes, in a serial loop that shares no code with the job. */
export function rankSerially(answers: readonly RecordedAnswer[]): object[] {
  const lines = answers.map(({ assignment_metta: variables, metta_expressions: expressions, handles }) => {
    const expression = expressions.flat().join(' ');
    const names = expression.split('"').filter((_, index) => index % 2 === 1);
    const shares = names.slice(1).map((name, index) => compareLetters(names[index]!, name));
    const score = Number((shares.reduce((sum, share) => sum + share) / shares.length).toFixed(6));
    return { score, variables, expression, handle: handles.flat().join(' ') };
  });
  return lines.sort((a, b) => b.score - a.score || (a.handle < b.handle ? -1 : 1)).slice(0, 100);
}
