/* All items of a batch can fail at once, and one commit must carry their failures. */
import type { ItemFailure } from '@das/contracts';

/** Maximum size of the failures of a commit (bytes). The message also contains a page of results. */
const failuresBytesMax = 768 * 1024;

/** Returns an upper bound of the size as JSON (bytes). A character of UTF-8 has at most four bytes. */
const measure = (value: unknown): number => JSON.stringify(value).replaceAll(/\P{ASCII}/gu, '    ').length;

/** The fields that a failure gives up if it is too large, in this order. */
const dispensable = ['traceback', 'hint', 'itemText', 'thrown', 'annotations'] as const;

/** Returns failures that fit into a commit. The first one stays complete, and the others get equal shares. */
export function fitFailures(failures: readonly ItemFailure[]): ItemFailure[] {
  const bytesMax = failuresBytesMax / failures.length;
  return failures.map((failure, at) => (at === 0 ? failure : fitFailure(failure, bytesMax)));
}

function fitFailure(whole: ItemFailure, bytesMax: number): ItemFailure {
  let failure = whole;
  for (const field of dispensable) {
    if (measure(failure) <= bytesMax) return failure;
    failure = { ...failure, [field]: undefined };
  }
  let { message } = failure;
  while (message.length > 1 && measure({ ...failure, message }) > bytesMax)
    message = message.slice(0, Math.floor(0.75 * message.length)).toWellFormed();
  return { ...failure, message };
}
