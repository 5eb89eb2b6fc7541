/* The dashboard imports this file, so it must create no schema. */
import type { RepeatCause, RepeatCounts, Repeated } from './repeats.js';

export function toRepeated(counts: RepeatCounts): Repeated {
  const items = Object.values(counts.byCause).reduce((sum, amount) => sum + amount, 0);
  return { items, ...counts, isUpperBound: items > (counts.byCause.retry ?? 0) || counts.steps !== undefined };
}

const causeTexts: Readonly<Record<RepeatCause, string>> = {
  retry: 'after a failure',
  lost: 'after the loss of a node or a result',
  speculation: 'in a speculative attempt',
};

/** Returns a sentence such as `up to 3 items ran more than once (after the loss of a node or a result)`. */
export function describeRepeated({ items, steps = 0, byCause, isUpperBound }: Repeated): string {
  const counted = Object.entries({ item: items, step: steps }).flatMap(([noun, amount]) =>
    amount === 0 ? [] : `${amount.toLocaleString('en-US')} ${noun}${amount === 1 ? '' : 's'}`,
  );
  const causes = (Object.keys(causeTexts) as RepeatCause[]).filter((cause) => byCause[cause] !== undefined);
  const why = causes.map((cause) =>
    causes.length > 1 ? `${byCause[cause]?.toLocaleString('en-US')} ${causeTexts[cause]}` : causeTexts[cause],
  );
  const sentence = `${isUpperBound ? 'up to ' : ''}${counted.join(' and ')} ran more than once`;
  return why.length === 0 ? sentence : `${sentence} (${why.join(', ')})`;
}
