import { type Answer, answersPerChunk } from './search.js';

/**
 * The size above which a bundle is lost. The real limit is not known. This is the default limit of gRPC, which the services of DAS use,
 * and it reproduces ../../recordings/lost-answers.json.
 */
export const bundleBytesDefault = 4 * 1024 * 1024;

export interface BundleLimits {
  /** The number of answers in a full bundle, which the client chooses. */
  readonly answers: number;
  readonly bytesMax: number;
}

/** Returns about the number of bytes that an answer needs for the handles and the MeTTa text of its atoms. */
const measureAnswer = ({ assignment, expressions }: Answer): number =>
  [...assignment.values(), ...expressions].reduce((sum, { handle, metta }) => sum + handle.length + metta.length, 0);

/**
 * Yields the answers that reach the router of a real server. Its query engine sends them in bundles, and a bundle that is too large is
 * lost without an error. Like `search`, this function yields empty chunks in between, so that it does not block its caller.
 */
export function* dropLargeBundles(chunks: Iterable<Answer[]>, limits: BundleLimits): Generator<Answer[]> {
  let bundle = { answers: [] as Answer[], count: 0, bytes: 0 };
  function* flush(): Generator<Answer[]> {
    while (bundle.bytes <= limits.bytesMax && bundle.answers.length > 0)
      yield bundle.answers.splice(0, answersPerChunk);
    bundle = { answers: [], count: 0, bytes: 0 };
  }
  for (const chunk of chunks) {
    for (const answer of chunk) {
      bundle.count += 1;
      bundle.bytes += measureAnswer(answer);
      // A lost bundle needs no further memory, whatever size the client has chosen.
      if (bundle.bytes <= limits.bytesMax) bundle.answers.push(answer);
      if (bundle.count === limits.answers) yield* flush();
    }
    yield [];
  }
  yield* flush();
}
