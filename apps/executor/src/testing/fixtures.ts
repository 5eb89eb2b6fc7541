import type { Assignment } from '@das/contracts';
import { type PartId, parseJobId, parseNodeId } from '@das/kernel';
import type { Logger } from '@das/platform';

export const node = parseNodeId('node-1');
export const quiet = (): void => undefined;
export const quietLog: Logger = { debug: quiet, info: quiet, warn: quiet, error: quiet };

/** Returns the first attempt of a part. By default, the part contains the first item of the job `j`. */
export function createAssignment(given: Partial<Assignment> = {}): Assignment {
  const { kind = 'map', from = 0, to = from + 1, part = `${kind}:${from}-${to}` as PartId } = given;
  return { job: parseJobId('j'), generation: 1, attempt: 1, tries: 0, ...given, part, kind, from, to } as Assignment;
}
