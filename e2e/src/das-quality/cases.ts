import { join } from 'node:path';
import {
  listAnswers,
  readRecording,
  type RecordedRequest,
  type Version,
} from '../../../examples/das-server/src/testing/recordings.js';
import { repository } from '../support/harness.js';
import type { Step, Stream } from './replay-server.js';

export { listAnswers };

export const exampleFolder = join(repository, 'examples/das-quality');
export const recordings = { master: readRecording('master'), '1.2.0': readRecording('1.2.0') };

/** A recorded query. */
export interface Case {
  readonly query: string;
  /** The requests before the stream. */
  readonly start: readonly RecordedRequest[];
  readonly stream: Stream;
}

/** Returns a copy of a step in which one text of its JSON is replaced. */
export const editStep = <S extends Step>(step: S, from: string, to: string): S =>
  JSON.parse(JSON.stringify(step).replace(from, () => to)) as S;

export const defaultParameters = recordings['1.2.0']['default parameters']![0] as RecordedRequest;
/** The parameters of release 1.2.0 after the two recorded `set` commands. */
export const mettaParameters = ['use_metta_as_query_tokens', 'populate_metta_mapping'].reduce(
  (step, name) => editStep(step, `${name}: false`, `${name}: true`),
  defaultParameters,
);

/** Returns the request of master. Unlike the client of the recordings, the job must not rely on the server's defaults. */
const createRequest = (query: string) => ({
  command: 'query',
  params: {
    query: { syntax: 'metta', tokens: [query] },
    use_metta_as_query_tokens: true,
    populate_metta_mapping: true,
    max_answers: 0,
    count_flag: false,
  },
});

/** Returns a recorded case. `parameters` are the successive replies of release 1.2.0 to the command `get`. */
export function readCase(version: Version, name: string, parameters = [mettaParameters]): Case {
  const exchanges = recordings[version][name]!;
  const first = exchanges[0] as RecordedRequest;
  const stream = exchanges.find((exchange) => 'websocket' in exchange)!;
  if (version === 'master') {
    const query = (first.request as ReturnType<typeof createRequest>).params.query.tokens.join(' ');
    return { query, start: [{ ...first, request: createRequest(query) }], stream };
  }
  const query = (first.request as { command_text: string }).command_text;
  const refusal = recordings[version]['the request of master']![0] as RecordedRequest;
  return { query, start: [{ ...refusal, request: createRequest(query) }, ...parameters, first], stream };
}

/** Its messages are the status `running`, three chunks, and the status `completed`. */
export const longCase = readCase('master', '250 answers, from another knowledge base');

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

/** Ranks the answers of `(Similarity $v1 $v2)` in a serial loop that shares no code with the job. */
export function rankSerially(stream: Stream): object[] {
  const scores = listAnswers([stream]).map(({ assignment_metta: { v1, v2 }, handles }) => {
    const names = [v1!.slice(1, -1), v2!.slice(1, -1)];
    const letters = [...new Set(names.join(''))];
    const common = letters.filter((letter) => names.every((name) => name.includes(letter)));
    return { handle: String(handles), names, quality: Number((common.length / letters.length).toFixed(6)) };
  });
  return scores.sort((a, b) => b.quality - a.quality || (a.handle < b.handle ? -1 : 1)).slice(0, 100);
}
