import { createHash } from 'node:crypto';
import { type Failure, type FailureGroup, type PartView, isCommandExit } from '@das/contracts';

/** Maximum number of groups in a response. */
const groupsMax = 50;
/** Maximum number of items that a group lists. */
const numbersMax = 5;

export type FailedPart = PartView & { readonly failure: Failure };

/** Returns the number of failed items in a part. A failed step has no items. */
export const countFailed = ({ kind, from, to }: PartView): number => (kind === 'map' ? to - from : 0);

/** Returns the ID of the group to which a failure belongs. */
export function toGroupId({ kind, failure }: FailedPart): string {
  const reason = findException(failure) ?? findCommandReason(failure);
  // The positions that a command prints are usually in its input, so they differ between items.
  const line = isCommandExit(failure.code) ? '' : findRaisingLine(failure.traceback);
  const key = [kind, failure.code, reason, line].join('\n');
  return createHash('sha256').update(key).digest('hex').slice(0, 12);
}

/**
 * Groups failures with the same code, exception and raising line, or with the same exit code and reason of a command. So the memory depends
 * on the number of different failures, not on the number of failed items.
 */
export class FailureGroups {
  readonly #groups = new Map<string, FailureGroup>();

  add(part: FailedPart): void {
    const { code, message, traceback, hint } = part.failure;
    const id = toGroupId(part);
    const error = findException(part.failure);
    const known = this.#groups.get(id);
    const items = (known?.items ?? 0) + countFailed(part);
    const numbers = [...(known?.numbers ?? [])];
    if (countFailed(part) === 1 && numbers.length < numbersMax) numbers.push(part.from);
    if (known !== undefined)
      this.#groups.set(id, { ...known, items, numbers, messages: listMessages(known, numbers, message) });
    else if (this.#groups.size < keptGroupsMax)
      this.#groups.set(id, { id, code, error, message, items, numbers, first: describeFirst(part), traceback, hint });
  }

  /** Returns the groups with the most items. Failures of steps come first. */
  listLargest(): FailureGroup[] {
    const rank = ({ items }: FailureGroup): number => (items === 0 ? Number.POSITIVE_INFINITY : items);
    return [...this.#groups.values()].sort((a, b) => (rank(a) === rank(b) ? 0 : rank(b) - rank(a))).slice(0, groupsMax);
  }
}

/** Maximum number of groups in memory. Failures that would need a further group are omitted. */
const keptGroupsMax = 1_000;

/** Returns the messages of the listed items after a further failure, or undefined while all failures of the group have the same one. */
function listMessages(known: FailureGroup, numbers: readonly number[], message: string): string[] | undefined {
  if (known.messages === undefined && message === known.message) return undefined;
  const earlier = known.messages ?? known.numbers.map(() => known.message);
  return [...earlier, message].slice(0, numbers.length);
}

function describeFirst({ part, failure, attempts }: FailedPart): FailureGroup['first'] {
  const { item, itemText: text, node } = failure;
  const at = attempts.at(-1)?.endedAt;
  return { item: part.startsWith('map:') ? item : undefined, text, node, part, at };
}

/** Returns the name of the exception from a message such as `ValueError: no`. */
const findException = ({ code, message }: Failure): string | undefined =>
  code === 'ITEM_RAISED' ? /^([A-Za-z_][\w.]*)(?::|$)/.exec(message)?.[1] : undefined;

/**
 * Returns how a command ended, and its reason without the words that differ between items: the item, quoted text, paths and numbers.
 * Programs write the reason last, as in `cat: a.txt: No such file or directory`.
 */
function findCommandReason({ code, message, itemText = '' }: Failure): string | undefined {
  if (!isCommandExit(code)) return undefined;
  const [end = '', ...said] = message.split(': ');
  const itemWords = new Set(itemText.split(' '));
  const words = (said.at(-1) ?? '').replace(/[`'"].{0,500}['"]/, '').split(' ');
  const common = words.filter((word) => !itemWords.has(word) && !/[\d/]|\.\w/.test(word));
  return [end, ...common].join(' ');
}

/**
 * Returns the position in the code that raised the exception. It is the last one in a Python traceback, and the first one in a JavaScript
 * stack trace.
 */
function findRaisingLine(traceback = ''): string {
  const python = traceback.match(/File "[^"]*", line \d+/g)?.at(-1);
  return python ?? traceback.split('\n').find((line) => /:\d+:\d+\)?$/.test(line)) ?? '';
}
