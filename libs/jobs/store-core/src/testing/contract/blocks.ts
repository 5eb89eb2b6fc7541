import type { RequestOf, appendBlock } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { type Scenario, encodeText, createLines, sha256 } from './scenario.js';

type Append = RequestOf<typeof appendBlock>;

/** Returns a block of the items [from, to), as a client sends it to a store. */
export const createBlock = (no: number, from: number, to: number, lines = createLines(from, to)) => ({
  head: { no, from, to, digest: sha256(lines) },
  lines,
});

export const append = (
  s: Scenario,
  job: JobId,
  { head, lines }: ReturnType<typeof createBlock>,
  attempt?: Append['attempt'],
  generation = 1,
) => s.store.appendBlock({ job, generation, block: head, attempt }, encodeText(lines));

export const toAttemptRef = (job: JobId, part: PartId, attempt = 1, generation = 1) => ({
  job,
  generation,
  part,
  attempt,
});
